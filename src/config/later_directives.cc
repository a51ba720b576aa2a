#include <skein/config/later_directives.h>

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/text.h>

namespace skein {

namespace {

constexpr LaterDirective tuning(std::string_view name, std::string_view seen_in, std::string_view usual,
                                std::string_view instead = {}) {
  return {.name = name, .seen_in = seen_in, .usual = usual, .instead = instead};
}
constexpr LaterDirective new_name(std::string_view name, std::string_view seen_in, std::string_view same_as) {
  return {.name = name, .seen_in = seen_in, .same_as = same_as};
}
constexpr LaterDirective feature(std::string_view name, std::string_view seen_in, std::string_view usual,
                                 std::string_view lacking) {
  return {.name = name, .seen_in = seen_in, .lacking = lacking, .usual = usual};
}

constexpr std::string_view kNeverForks = "Skein never forks for a background save";
constexpr std::string_view kNoCuckoo = "Skein has no cuckoo filters";
constexpr std::string_view kNoTemplates = "Skein stores the field names in each hash";
constexpr std::string_view kOwnBackups = "Skein makes backups with skein-server --backup";
constexpr std::string_view kPlainReplication = "Skein does not compress the replication stream";
constexpr std::string_view kNoReservedClients = "Skein applies maxclients to all addresses alike";
constexpr std::string_view kHotkeysOnRequest = "Skein tracks hot keys after HOTKEYS START";

constexpr LaterDirective kLater[] = {
    tuning("cluster-ping-interval", "Redis 7.2", "0"),
    tuning("cluster-compatibility-sample-ratio", "Redis 8.0", "0"),
    tuning("replica-full-sync-buffer-limit", "Redis 8.0", "0"),
    tuning("repl-rdb-channel", "Redis 8.0", "yes"),
    tuning("cf-bucket-size", "Redis 8.0", "2", kNoCuckoo),
    tuning("cf-expansion-factor", "Redis 8.0", "1", kNoCuckoo),
    tuning("cf-initial-size", "Redis 8.0", "1024", kNoCuckoo),
    tuning("cf-max-expansions", "Redis 8.0", "32", kNoCuckoo),
    tuning("cf-max-iterations", "Redis 8.0", "20", kNoCuckoo),
    tuning("aof-load-corrupt-tail-max-size", "Redis 8.6", "0"),
    tuning("cluster-slot-migration-handoff-max-lag-bytes", "Redis 8.6", "1048576"),
    tuning("cluster-slot-migration-write-pause-timeout", "Redis 8.6", "10000"),
    tuning("cluster-slot-migration-sync-buffer-drain-timeout", "Redis 8.6", "60000"),
    tuning("cluster-slot-migration-max-archived-tasks", "Redis 8.6", "32"),
    tuning("lookahead", "Redis 8.6", "16"),
    tuning("lazyexpire-nested-arbitrary-keys", "Redis 8.6", "yes"),
    tuning("vset-force-single-threaded-execution", "Redis 8.6", "no"),
    tuning("key-memory-histograms", "Redis 8.6", "no"),
    tuning("stream-idmp-duration", "Redis 8.6", "100"),
    tuning("stream-idmp-maxsize", "Redis 8.6", "100"),
    tuning("array-slice-size", "Redis 8.8", "4096"),
    tuning("array-sparse-kmax", "Redis 8.8", "10"),
    tuning("array-sparse-kmin", "Redis 8.8", "5"),
    tuning("slowlog-entry-max-argc", "Redis 8.8", "32"),
    tuning("slowlog-entry-max-string-len", "Redis 8.8", "128"),
    tuning("backupdirname", "Redis 8.10", "backupdir", kOwnBackups),
    tuning("backup-sealed-ttl", "Redis 8.10", "0", kOwnBackups),
    tuning("hash-min-template-entries", "Redis 8.10", "0", kNoTemplates),
    tuning("hash-max-template-entries", "Redis 8.10", "0", kNoTemplates),
    tuning("hash-rdb-load-min-template-entries", "Redis 8.10", "0", kNoTemplates),
    tuning("hash-rdb-load-max-template-entries", "Redis 8.10", "0", kNoTemplates),
    tuning("hash-rdb-load-template-disassembly-threshold", "Redis 8.10", "0", kNoTemplates),
    feature("preload-file", "Redis 8.10", "", "the data is loaded only from dbfilename or appenddirname"),
    tuning("repl-compression", "Redis 8.10 and Valkey 9.2", "no", kPlainReplication),
    tuning("repl-compression-max-latency", "Redis 8.10", "100", kPlainReplication),
    feature("tls-expected-peer-name", "Redis 8.10", "", "only tls-verify-host checks a certificate's name"),
    tuning("bitmap-default-roaring", "Redis 8.12", "no", "Skein stores bitmaps as strings"),
    feature("tls-groups", "Redis 8.12", "", "TLS uses OpenSSL's default key exchange groups"),
    tuning("cluster-blacklist-ttl", "Valkey 8.1", "60"),
    tuning("debug-context", "Valkey 8.1", ""),
    tuning("enable-debug-assert", "Valkey 8.1", "no"),
    tuning("dual-channel-replication-enabled", "Valkey 8.1", "no"),
    tuning("events-per-io-thread", "Valkey 8.1", "2"),
    tuning("extended-redis-compatibility", "Valkey 8.1", "no"),
    new_name("lua-enable-insecure-api", "Valkey 8.1", "lua-enable-deprecated-api"),
    new_name("sentinel primary-reboot-down-after-period", "Valkey 8.1",
             "sentinel master-reboot-down-after-period"),
    new_name("primaryauth", "Valkey 8.1", "masterauth"),
    new_name("primaryuser", "Valkey 8.1", "masteruser"),
    feature("unixsocketgroup", "Valkey 8.1", "", "the socket has the group of the process"),
    tuning("active-defrag-cycle-us", "Valkey 8.1", "500"),
    tuning("cluster-manual-failover-timeout", "Valkey 8.1", "5000"),
    feature("import-mode", "Valkey 8.1", "no", "a primary always expires and evicts keys"),
    tuning("rdb-version-check", "Valkey 8.1", "strict"),
    tuning("rdma-bind", "Valkey 8.1", ""),
    tuning("rdma-completion-vector", "Valkey 8.1", "-1"),
    feature("rdma-port", "Valkey 8.1", "0", "RDMA is not supported"),
    tuning("rdma-rx-size", "Valkey 8.1", "1048576"),
    tuning("min-io-threads-avoid-copy-reply", "Valkey 9.0", "7"),
    tuning("min-string-size-avoid-copy-reply", "Valkey 9.0", "16384"),
    tuning("min-string-size-avoid-copy-reply-threaded", "Valkey 9.0", "65536"),
    tuning("mptcp", "Valkey 9.0", "no"),
    tuning("repl-mptcp", "Valkey 9.0", "no"),
    tuning("cluster-config-save-behavior", "Valkey 9.1", "sync"),
    tuning("cluster-message-gossip-perc", "Valkey 9.1", "10"),
    tuning("io-threads-always-active", "Valkey 9.1", "no"),
    tuning("hash-seed", "Valkey 9.1", ""),
    tuning("forkless-infrastructure-enabled", "Valkey 9.2", "no", kNeverForks),
    tuning("forkless-policy", "Valkey 9.2", "require-fork", kNeverForks),
    // This was the name of forkless-policy before the final release.
    tuning("bgsave-default-method", "Valkey 9.2", "fork", kNeverForks),
    tuning("cluster-replica-priority", "Valkey 9.2", "0", "Skein ranks replicas by replication offset"),
    tuning("hotkeys-sampling-percentage", "Valkey 9.2", "1", kHotkeysOnRequest),
    tuning("hotkeys-top-k", "Valkey 9.2", "0", kHotkeysOnRequest),
    tuning("hotkeys-window-seconds", "Valkey 9.2", "1", kHotkeysOnRequest),
    tuning("maxclients-reserved", "Valkey 9.2", "0", kNoReservedClients),
    tuning("priority-subnets", "Valkey 9.2", "", kNoReservedClients),
    tuning("priority-preemptive-poll-interval-us", "Valkey 9.2", "2000",
           "Skein serves the cluster bus first in each event loop iteration"),
    tuning("maxmemory-scripts", "Valkey 9.2", "0", "Skein limits cached scripts with lua-eval-cache-limit"),
    tuning("repl-throttling-enabled", "Valkey 9.2", "no",
           "Skein disconnects a replica that exceeds client-output-buffer-limit"),
    feature("tls-alt-cert-file", "Valkey 9.2", "", "all clients get the certificate in tls-cert-file"),
    tuning("tls-alt-key-file", "Valkey 9.2", ""),
    tuning("tls-alt-key-file-pass", "Valkey 9.2", ""),
};

constexpr std::string_view kOnlyLzf =
    "Skein compresses strings with LZF, and cannot load a file that Valkey compressed with LZ4 or Zstandard";

constexpr LaterValue kLaterValues[] = {
    {"rdbcompression", "lzf", "yes", "Skein compresses strings with LZF"},
    {"rdbcompression", "lz4", "yes", kOnlyLzf},
    {"rdbcompression", "zstd", "yes", kOnlyLzf},
    {"cluster-replica-no-failover", "if-empty", "no",
     "A replica that has never synced starts no election, unless cluster-replica-validity-factor is 0"},
    {"slot-migration-max-failover-repl-bytes", "18446744073709551615", "-1",
     "Both mean that there is no limit"},
};

}  // namespace

std::span<const LaterDirective> later_directives() { return kLater; }

const LaterDirective* find_later_directive(std::string_view name) {
  const auto* const found = std::ranges::find_if(kLater, [&](const LaterDirective& later) {
    return equals_ignore_case(later.name, name);
  });
  return found == std::end(kLater) ? nullptr : found;
}

LaterVerdict judge_later_line(const LaterDirective& directive, std::span<const std::string> values) {
  if (values.size() == 1 && equals_ignore_case(values[0], directive.usual)) return LaterVerdict::kUsual;
  return directive.lacking.empty() ? LaterVerdict::kPassedOver : LaterVerdict::kRefused;
}

std::string LaterValue::warning() const {
  return fmt::format("{} {} is read as '{}'. {}", name, value, read_as, instead);
}

const LaterValue* find_later_value(std::string_view name, std::span<const std::string> values) {
  const auto* const found = std::ranges::find_if(kLaterValues, [&](const LaterValue& later) {
    return later.name == name && values.size() == 1 && equals_ignore_case(later.value, values[0]);
  });
  return found == std::end(kLaterValues) ? nullptr : found;
}

}  // namespace skein
