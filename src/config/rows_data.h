// Rows of the directive table: keyspace, memory, encodings, scripts, snapshots and the
// append-only file.
#pragma once

#include <array>

#include "module_directives.h"
#include "rows_server.h"

namespace skein {

inline constexpr std::string_view kPolicyWords[] = {"volatile-lru",   "volatile-lfu", "volatile-random",
                                                    "volatile-ttl",   "allkeys-lru",  "allkeys-lfu",
                                                    "allkeys-random", "noeviction"};
inline constexpr std::string_view kRdbFormatWords[] = {"redis", "valkey", "redis-8.8", "valkey-9.1"};
inline constexpr std::string_view kFsyncWords[] = {"everysec", "always", "no"};

inline constexpr std::string_view kAlwaysLazy = "Skein always frees large values in the background";

inline constexpr std::array kKeyspaceRows{
    /// The Redis version that the server reports, and whose [replies](differences.md#redis-versions) it
    /// gives where the two versions differ. Skein only.
    choice<&S::redis_compat_version>("redis-compat-version", "7.0", kCompatVersionWords)
        .at_start()
        .trait(kAcceptsCurrentValue),
    /// The number of databases that `SELECT` can choose from outside cluster mode.
    integer<&S::databases>("databases", "16", 1, kIntMax).at_start(),
    /// How many times per second periodic tasks such as key expiry run, clamped to between 1 and 500.
    with_field(integer<&S::hz>("hz", "10", 0, kIntMax), kHzField),
    /// Runs periodic tasks more often than `hz` when many clients are connected.
    boolean<&S::dynamic_hz>("dynamic-hz", "yes"),
    /// In Redis, rehashes the key tables in the background.
    boolean<&S::activerehashing>("activerehashing", "yes")
        .holds("no")
        .no_effect("Skein resizes its tables one bucket at a time and never needs a full rehash"),
    /// Higher values spend more CPU time on removing expired keys in the background.
    integer<&S::active_expire_effort>("active-expire-effort", "1", 1, 10),
    /// Propagates evictions to replicas and the AOF as `UNLINK` instead of `DEL`; large values are freed in
    /// the background either way.
    boolean<&S::lazyfree_lazy_eviction>("lazyfree-lazy-eviction", "no"),
    /// Propagates expirations to replicas and the AOF as `UNLINK` instead of `DEL`; large values are freed in
    /// the background either way.
    boolean<&S::lazyfree_lazy_expire>("lazyfree-lazy-expire", "no"),
    /// In Redis, frees overwritten values in the background.
    boolean<&S::lazyfree_lazy_server_del>("lazyfree-lazy-server-del", "no")
        .holds("yes")
        .no_effect(kAlwaysLazy),
    /// In Redis, makes `DEL` behave like `UNLINK`.
    boolean<&S::lazyfree_lazy_user_del>("lazyfree-lazy-user-del", "no").holds("yes").no_effect(kAlwaysLazy),
    /// Makes `ASYNC` the default for `FLUSHDB` and `FLUSHALL`.
    boolean<&S::lazyfree_lazy_user_flush>("lazyfree-lazy-user-flush", "no"),
    /// The classes of keyspace notifications to publish, as letters such as `KEA`; if empty, none are
    /// published.
    special("notify-keyspace-events", "", kNotifyField),
};

inline constexpr std::array kMemoryRows{
    /// The memory use above which `maxmemory-policy` applies; 0 means no limit.
    memory<&S::maxmemory>("maxmemory", "0", 0, UINT64_MAX).acts(SettingAction::kMemoryLimit),
    /// Selects the keys to evict at `maxmemory`; `noeviction` instead rejects commands that need more memory.
    choice<&S::maxmemory_policy>("maxmemory-policy", "noeviction", kPolicyWords),
    /// The sample size for choosing a key to evict; larger samples are more accurate but slower.
    integer<&S::maxmemory_samples>("maxmemory-samples", "5", 1, kIntMax),
    /// Higher values let eviction run longer before clients are served again.
    integer<&S::maxmemory_eviction_tenacity>("maxmemory-eviction-tenacity", "10", 0, 100),
    /// Higher values make a key's LFU counter grow more slowly with accesses.
    integer<&S::lfu_log_factor>("lfu-log-factor", "10", 0, kIntMax),
    /// The number of idle minutes after which a key's LFU counter drops by one; 0 disables decay.
    integer<&S::lfu_decay_time>("lfu-decay-time", "1", 0, kIntMax),
    /// Moves keys and values out of partly used memory pages while the server runs, so that the pages can be
    /// returned to the kernel.
    boolean<&S::activedefrag>("activedefrag", "no").checked(check_activedefrag),
    /// The percentage of the main thread's time that defragmentation uses at the lower threshold.
    integer<&S::active_defrag_cycle_min>("active-defrag-cycle-min", "1", 1, 99),
    /// The percentage of the main thread's time that defragmentation uses at the upper threshold.
    integer<&S::active_defrag_cycle_max>("active-defrag-cycle-max", "25", 1, 99),
    /// Defragmentation starts when the wasted memory reaches this percentage of the allocated memory.
    integer<&S::active_defrag_threshold_lower>("active-defrag-threshold-lower", "10", 0, 1000),
    /// Defragmentation runs fastest when the wasted memory reaches this percentage of the allocated memory.
    integer<&S::active_defrag_threshold_upper>("active-defrag-threshold-upper", "100", 0, 1000),
    /// The number of parts of a large value that are defragmented between two checks of the time limit;
    /// values above 64 act as 64.
    integer<&S::active_defrag_max_scan_fields>("active-defrag-max-scan-fields", "1000", 1, kLongMax),
    /// Defragmentation does not start while less memory than this is wasted.
    memory<&S::active_defrag_ignore_bytes>("active-defrag-ignore-bytes", "104857600", 1, kLongMax),
    /// Lets jemalloc return unused memory to the kernel from a background thread.
    boolean<&S::jemalloc_bg_thread>("jemalloc-bg-thread", "yes").acts(SettingAction::kAllocatorThread),
};

inline constexpr std::array kEncodingRows{
    /// The maximum number of fields in a hash that uses the compact listpack encoding.
    integer<&S::hash_max_listpack_entries>("hash-max-listpack-entries", "512", 0, kLongMax)
        .also("hash-max-ziplist-entries"),
    /// The maximum length of a field or value in a hash that uses the listpack encoding.
    memory<&S::hash_max_listpack_value>("hash-max-listpack-value", "64", 0, kLongMax)
        .also("hash-max-ziplist-value"),
    /// The size of each node of a list: a number of elements if positive, or 4 to 64 KiB for -1 to -5.
    integer<&S::list_max_listpack_size>("list-max-listpack-size", "-2", INT_MIN, kIntMax)
        .also("list-max-ziplist-size"),
    /// Compresses the nodes of a list except for this many at each end; 0 disables compression.
    integer<&S::list_compress_depth>("list-compress-depth", "0", 0, kIntMax),
    /// The maximum number of members in a set of integers that uses the compact intset encoding.
    integer<&S::set_max_intset_entries>("set-max-intset-entries", "512", 0, kLongMax),
    /// The maximum number of members in any other set that uses the listpack encoding.
    integer<&S::set_max_listpack_entries>("set-max-listpack-entries", "128", 0, kLongMax),
    /// The maximum length of a member in a set that uses the listpack encoding.
    integer<&S::set_max_listpack_value>("set-max-listpack-value", "64", 0, kLongMax),
    /// The maximum number of members in a sorted set that uses the listpack encoding.
    integer<&S::zset_max_listpack_entries>("zset-max-listpack-entries", "128", 0, kLongMax)
        .also("zset-max-ziplist-entries"),
    /// The maximum length of a member in a sorted set that uses the listpack encoding.
    memory<&S::zset_max_listpack_value>("zset-max-listpack-value", "64", 0, kLongMax)
        .also("zset-max-ziplist-value"),
    /// The size above which a HyperLogLog changes from the sparse to the dense encoding.
    memory<&S::hll_sparse_max_bytes>("hll-sparse-max-bytes", "3000", 0, kLongMax),
    /// The size at which a stream starts a new node; 0 disables this limit.
    memory<&S::stream_node_max_bytes>("stream-node-max-bytes", "4096", 0, kLongMax),
    /// The number of entries at which a stream starts a new node; 0 disables this limit.
    integer<&S::stream_node_max_entries>("stream-node-max-entries", "100", 0, kLongMax),
};

inline constexpr std::array kModuleRows{
    /// Enables the commands of `json`, `bloom` or both. Several lines add up, and `""` disables all. Stored
    /// values load and replicate regardless. Skein only.
    special("builtin-modules", "", kBuiltinModulesField).trait(kManyWords | kRepeats),
    /// Adds `json` or `bloom` to `builtin-modules` if the file is named like that module's library, such as
    /// `rejson.so` or `redisbloom.so`. The file is not read. Any other module prevents startup.
    file_only("loadmodule", 1).trait(kRepeats),
    /// The false positive rate of a Bloom filter that is created without one.
    special("bf-error-rate", kDefaultBloomErrorRate, kBloomErrorRateField),
    /// The capacity of a Bloom filter that is created without one.
    integer<&S::bf_initial_size>("bf-initial-size", "100", 1, S::kMaxBloomCapacity),
    /// The default ratio between the capacities of a Bloom filter's new layer and its previous one; with 0,
    /// filters do not grow.
    integer<&S::bf_expansion_factor>("bf-expansion-factor", "2", 0, S::kMaxBloomExpansion),
};

inline constexpr std::array kScriptRows{
    /// How many milliseconds a script may run before other clients get `BUSY` errors; with 0 they keep
    /// waiting.
    integer<&S::busy_reply_threshold>("busy-reply-threshold", "5000", 0, kLongMax).also("lua-time-limit"),
    /// Makes `getfenv`, `setfenv` and `newproxy` available to scripts.
    boolean<&S::lua_enable_deprecated_api>("lua-enable-deprecated-api", "no").at_start().trait(kHidden),
    /// The memory limit of the Lua interpreter, applied separately to scripts and to functions; 0 means no
    /// limit. Skein only.
    memory<&S::lua_memory_limit>("lua-memory-limit", "2147483648", 0, kLongMax),
    /// The cache size above which `EVAL` scripts are evicted, unless `SCRIPT LOAD` loaded them; 0 means no
    /// limit. Skein only.
    memory<&S::lua_eval_cache_limit>("lua-eval-cache-limit", "33554432", 0, kLongMax),
};

inline constexpr std::array kPersistenceRows{
    /// Takes `<seconds> <changes>` pairs, and saves an RDB snapshot when both numbers of a pair have been
    /// reached since the last save; `""` disables this.
    special("save", "3600 1 300 100 60 10000", kSaveField)
        .trait(kManyWords | kRepeats)
        .acts(SettingAction::kLookAtDump),
    /// The name of the RDB file in `dir`.
    text<&S::dbfilename>("dbfilename", "dump.rdb")
        .trait(kProtected | kEmptyIsValue)
        .checked(check_dbfilename)
        .acts(SettingAction::kLookAtDump),
    /// Compresses strings in RDB files with LZF.
    boolean<&S::rdbcompression>("rdbcompression", "yes"),
    /// Protects RDB files with a CRC64 checksum.
    boolean<&S::rdbchecksum>("rdbchecksum", "yes").at_start(),
    /// The server whose format is used for RDB files and `DUMP` payloads, where the formats differ. Skein
    /// only.
    choice<&S::rdb_format>("rdb-format", "redis", kRdbFormatWords),
    /// Deletes the RDB file of a full sync afterwards, if both snapshots and the AOF are disabled.
    boolean<&S::rdb_del_sync_files>("rdb-del-sync-files", "no"),
    /// Skips keys of unsupported types when loading at startup, and preserves the original files. Skein only.
    boolean<&S::rdb_skip_unsupported>("rdb-skip-unsupported", "no"),
    /// Flushes an RDB file to disk in steps while it is written, to avoid one long fsync.
    boolean<&S::rdb_save_incremental_fsync>("rdb-save-incremental-fsync", "yes"),
    /// Rejects writes while save points are configured and the last background save has failed.
    boolean<&S::stop_writes_on_bgsave_error>("stop-writes-on-bgsave-error", "yes"),
    /// Slows down saving by this many microseconds per key, for tests.
    integer<&S::rdb_key_save_delay>("rdb-key-save-delay", "0", INT_MIN, kIntMax).trait(kHidden),
    /// Slows down loading by this many microseconds per key, for tests.
    integer<&S::key_load_delay>("key-load-delay", "0", INT_MIN, kIntMax).trait(kHidden),
    /// Pauses loading to serve other events after this many bytes, or after 2 ms if that comes first.
    memory<&S::loading_process_events_interval_bytes>("loading-process-events-interval-bytes", "2097152",
                                                      1024, kIntMax)
        .trait(kHidden),
    /// Logs every write to the AOF, and loads the AOF at startup.
    boolean<&S::appendonly>("appendonly", "no").trait(kNotWhileLoading).acts(SettingAction::kAppendOnly),
    /// The prefix of the names of the AOF's base, incremental and manifest files.
    text<&S::appendfilename>("appendfilename", "appendonly.aof").at_start().checked(check_appendfilename),
    /// The subdirectory of `dir` that holds the AOF files.
    text<&S::appenddirname>("appenddirname", "appendonlydir").at_start().checked(check_appenddirname),
    /// Selects whether the AOF is fsynced once per second, before each write is acknowledged, or left to the
    /// kernel.
    choice<&S::appendfsync>("appendfsync", "everysec", kFsyncWords).acts(SettingAction::kAppendOnly),
    /// Skips AOF fsyncs during a background save or rewrite, which trades durability for latency.
    boolean<&S::no_appendfsync_on_rewrite>("no-appendfsync-on-rewrite", "no"),
    /// Rewrites the AOF when it has grown by this percentage since the last rewrite; 0 disables this.
    integer<&S::auto_aof_rewrite_percentage>("auto-aof-rewrite-percentage", "100", 0, kIntMax),
    /// The size below which the AOF is not rewritten because of its growth.
    memory<&S::auto_aof_rewrite_min_size>("auto-aof-rewrite-min-size", "67108864", 0, kLongMax),
    /// Flushes a new AOF base file to disk in steps while it is written, to avoid one long fsync.
    boolean<&S::aof_rewrite_incremental_fsync>("aof-rewrite-incremental-fsync", "yes"),
    /// Discards an incomplete end of the AOF at startup instead of refusing to start.
    boolean<&S::aof_load_truncated>("aof-load-truncated", "yes"),
    /// Writes the AOF base file in RDB format instead of as commands; a dataset with function libraries
    /// always uses RDB format.
    boolean<&S::aof_use_rdb_preamble>("aof-use-rdb-preamble", "yes"),
    /// Adds timestamps to the AOF, so that it can be truncated to a point in time.
    boolean<&S::aof_timestamp_enabled>("aof-timestamp-enabled", "no"),
    /// Keeps the old AOF files after a rewrite instead of deleting them.
    boolean<&S::aof_disable_auto_gc>("aof-disable-auto-gc", "no").acts(SettingAction::kAppendOnly),
};

}  // namespace skein
