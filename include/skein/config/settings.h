// Every directive's value, typed: what the configuration says, and nothing about how it
// is written or who may change it; that is the directive's row (directives.h).
//
// Plain structs, one a subject, on purpose: reading a setting on the path of a request is one load.
// `Settings{}` is all zeros; the defaults are in the rows and arrive with a Config.
#pragma once

#include <skein/base/builtin_modules.h>
#include <skein/base/cluster_quorum.h>
#include <skein/base/compat.h>
#include <skein/base/endpoint_type.h>
#include <skein/base/failback_mode.h>
#include <skein/base/redis_version.h>
#include <skein/base/server_address.h>
#include <skein/base/sync_mode.h>
#include <skein/base/time.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace skein {

struct SharedDocument;

enum class LogLevel { kDebug, kVerbose, kNotice, kWarning, kNothing };
enum class LogFormat { kLegacy, kLogfmt, kJson };
enum class LogTimestampFormat { kLegacy, kIso8601, kMilliseconds };
enum class Supervised { kUpstart, kSystemd, kAuto, kNo };
enum class SyslogFacility { kUser, kLocal0, kLocal1, kLocal2, kLocal3, kLocal4, kLocal5, kLocal6, kLocal7 };
enum class DisklessLoad { kDisabled, kOnEmptyDb, kSwapdb };
enum class MaxmemoryPolicy {
  kVolatileLru,
  kVolatileLfu,
  kVolatileRandom,
  kVolatileTtl,
  kAllkeysLru,
  kAllkeysLfu,
  kAllkeysRandom,
  kNoEviction
};
enum class AppendFsync { kEverySecond, kAlways, kNo };
enum class OomScoreAdj { kNo, kYes, kRelative, kAbsolute };  // kRelative is read as kYes
enum class PubsubDefault { kAllChannels, kResetChannels };
enum class SanitizePayload { kNo, kYes, kClients };
// The clients that may use a feature which a directive guards: nobody, everybody, or clients on this machine.
enum class Permit { kNo, kYes, kLocal };
enum class PropagationErrors { kIgnore, kPanic, kPanicOnReplicas };
enum class TlsAuthClients { kNo, kYes, kOptional };
enum class TlsVerifyHost { kNo, kYes, kAuto };
// The field of a client certificate that names the ACL user.
enum class TlsUserField { kOff, kCommonName, kUri };
enum class ClusterSecretMode { kAccept, kRequire };

[[nodiscard]] constexpr bool counts_frequency(MaxmemoryPolicy policy) {
  return policy == MaxmemoryPolicy::kVolatileLfu || policy == MaxmemoryPolicy::kAllkeysLfu;
}

// The options of a shutdown by signal, as bits; no bit at all means "save if save points are set".
enum ShutdownBits : std::uint8_t {
  kShutdownSave = 1,
  kShutdownNosave = 2,
  kShutdownNow = 4,
  kShutdownForce = 8,
  kShutdownSafe = 16,
  kShutdownFailover = 32
};

// Bits of `cluster_slot_stats_enabled`, in the order of the directive's words.
enum SlotStatsBits : std::uint8_t { kSlotStatsAll = 1, kSlotStatsCpu = 2, kSlotStatsNet = 4 };

// Save when this many changes are at least this old.
struct SavePoint {
  seconds within{0};
  std::int64_t changes = 0;
  friend bool operator==(const SavePoint&, const SavePoint&) = default;
};

// When a client that does not read is cut: at once above `hard`, after `soft_for` above `soft`.
struct OutputLimit {
  std::uint64_t hard = 0;
  std::uint64_t soft = 0;
  seconds soft_for{0};
  friend bool operator==(const OutputLimit&, const OutputLimit&) = default;
};
// Indexes of `client_output_buffer_limit`.
enum OutputLimitClass : std::uint8_t { kNormalClients, kReplicaClients, kPubsubClients };

// Bits of `notify_keyspace_events`, one per letter of the directive.
enum NotifyBits : std::uint32_t {
  kNotifyKeyspace = 1U << 0,
  kNotifyKeyevent = 1U << 1,
  kNotifyGeneric = 1U << 2,
  kNotifyString = 1U << 3,
  kNotifyList = 1U << 4,
  kNotifySet = 1U << 5,
  kNotifyHash = 1U << 6,
  kNotifyZset = 1U << 7,
  kNotifyExpired = 1U << 8,
  kNotifyEvicted = 1U << 9,
  kNotifyStream = 1U << 10,
  kNotifyKeyMiss = 1U << 11,
  kNotifyModule = 1U << 13,
  kNotifyNew = 1U << 14,
};

struct PrimaryAddress {
  std::string host;  // empty: not a replica
  std::uint16_t port = 0;
  friend bool operator==(const PrimaryAddress&, const PrimaryAddress&) = default;
};

// A configured span as something that can be added to a MonoTime: the ranges of some
// directives reach beyond what nanoseconds hold, so it is capped at a century.
template <typename Rep, typename Period>
[[nodiscard]] constexpr nanoseconds as_timeout(std::chrono::duration<Rep, Period> span) {
  constexpr seconds kCentury{100LL * 365 * 24 * 3600};
  return span > kCentury ? nanoseconds{kCentury} : std::chrono::duration_cast<nanoseconds>(span);
}

struct NetworkSettings {
  std::vector<std::string> bind;  // as written: "-" in front makes an address optional, "*" is all
  std::string bind_source_addr;
  std::uint16_t port{};
  int tcp_backlog{};
  std::uint16_t metrics_port{};
  std::vector<std::string> metrics_bind;
  std::vector<std::string> metrics_hosts;
  std::string unixsocket;
  std::uint32_t unixsocketperm{};
  bool protected_mode{};
  // This is not a directive. In the container image, protected mode also admits private addresses, until
  // `protected-mode` is set explicitly.
  bool admits_private_addresses{};
  seconds timeout{};
  seconds tcp_keepalive{};
  std::uint32_t maxclients{};
  int max_new_connections_per_cycle{};
  int max_new_tls_connections_per_cycle{};
  int prefetch_batch_max_size{};
  std::uint32_t socket_mark_id{};
  std::uint64_t client_query_buffer_limit{};
  std::uint64_t proto_max_bulk_len{};
  std::int64_t maxmemory_clients{};  // negative: percent of maxmemory
  std::array<OutputLimit, 3> client_output_buffer_limit{};
  std::uint64_t tracking_table_max_keys{};
  int io_threads{};
  bool io_threads_do_reads{};
};

struct ProcessSettings {
  bool daemonize{};
  Supervised supervised{};
  std::string pidfile;
  std::string dir;  // as written; the daemon replaces it by where it really is
  std::string logfile;
  LogLevel loglevel{};
  LogFormat log_format{};
  LogTimestampFormat log_timestamp_format{};
  bool hide_user_data_from_log{};
  std::string locale_collate;
  bool syslog_enabled{};
  std::string syslog_ident;
  SyslogFacility syslog_facility{};
  bool always_show_logo{};
  bool set_proc_title{};
  std::string proc_title_template;
  bool crash_log_enabled{};
  bool crash_memcheck_enabled{};
  bool use_exit_on_panic{};
  bool disable_thp{};
  OomScoreAdj oom_score_adj{};
  std::array<int, 3> oom_score_adj_values{};
  std::string ignore_warnings;
  std::string server_cpulist;
  std::string bio_cpulist;
  std::string aof_rewrite_cpulist;
  std::string bgsave_cpulist;
  seconds shutdown_timeout{};
  bool sentinel_handover_on_shutdown{};  // our own
  std::uint8_t shutdown_on_sigint{};     // ShutdownBits
  std::uint8_t shutdown_on_sigterm{};    // ShutdownBits
  milliseconds watchdog_period{};
};

struct AccessSettings {
  std::string requirepass;
  std::string aclfile;
  PubsubDefault acl_pubsub_default{};
  bool acl_filter_keys{};
  std::uint64_t acllog_max_len{};
  Permit enable_protected_configs{};
  Permit enable_debug_command{};
  Permit enable_module_command{};
  SanitizePayload sanitize_dump_payload{};
};

struct KeyspaceSettings {
  CompatVersion redis_compat_version{};
  int databases{};
  int hz{};  // clamped to 1..500
  bool dynamic_hz{};
  bool activerehashing{};
  int active_expire_effort{};
  bool lazyfree_lazy_eviction{};
  bool lazyfree_lazy_expire{};
  bool lazyfree_lazy_server_del{};
  bool lazyfree_lazy_user_del{};
  bool lazyfree_lazy_user_flush{};
  std::uint32_t notify_keyspace_events{};  // NotifyBits
};

struct MemorySettings {
  std::uint64_t maxmemory{};
  MaxmemoryPolicy maxmemory_policy{};
  int maxmemory_samples{};
  int maxmemory_eviction_tenacity{};
  int lfu_log_factor{};
  int lfu_decay_time{};
  bool activedefrag{};
  int active_defrag_cycle_min{};
  int active_defrag_cycle_max{};
  int active_defrag_threshold_lower{};
  int active_defrag_threshold_upper{};
  std::uint64_t active_defrag_max_scan_fields{};
  std::uint64_t active_defrag_ignore_bytes{};
  bool jemalloc_bg_thread{};

  // These are no directives: Config::found_container_limit sets them. Both are 0 without a limit.
  std::uint64_t container_memory_limit{};
  std::uint64_t memory_ceiling{};  // The part of the container's limit that the data may use.

  [[nodiscard]] bool has_memory_limit() const { return (maxmemory | memory_ceiling) != 0; }
  [[nodiscard]] bool is_limited_by_container() const {
    return memory_ceiling != 0 && (maxmemory == 0 || memory_ceiling < maxmemory);
  }
  // Returns the limit at which keys are evicted or writes are refused, or 0 if there is none.
  [[nodiscard]] std::uint64_t effective_maxmemory() const {
    return is_limited_by_container() ? memory_ceiling : maxmemory;
  }
};

struct EncodingSettings {
  std::uint64_t hash_max_listpack_entries{};
  std::uint64_t hash_max_listpack_value{};
  int list_max_listpack_size{};
  int list_compress_depth{};
  std::uint64_t set_max_intset_entries{};
  std::uint64_t set_max_listpack_entries{};
  std::uint64_t set_max_listpack_value{};
  std::uint64_t zset_max_listpack_entries{};
  std::uint64_t zset_max_listpack_value{};
  std::uint64_t hll_sparse_max_bytes{};
  std::uint64_t stream_node_max_bytes{};
  std::int64_t stream_node_max_entries{};
};

struct ScriptSettings {
  milliseconds busy_reply_threshold{};
  bool lua_enable_deprecated_api{};
  std::uint64_t lua_memory_limit{};
  std::uint64_t lua_eval_cache_limit{};
};

struct StatisticsSettings {
  microseconds slowlog_log_slower_than{};  // negative: off
  std::uint64_t slowlog_max_len{};
  std::int64_t
      commandlog_request_larger_than{};  // A negative value disables this log, and likewise the next.
  std::int64_t commandlog_reply_larger_than{};
  std::uint64_t commandlog_large_request_max_len{};
  std::uint64_t commandlog_large_reply_max_len{};
  std::uint8_t cluster_slot_stats_enabled{};  // SlotStatsBits
  milliseconds latency_monitor_threshold{};
  bool latency_tracking{};
  std::vector<double> latency_tracking_info_percentiles;

  [[nodiscard]] bool counts_slot_cpu() const {
    return (cluster_slot_stats_enabled & (kSlotStatsAll | kSlotStatsCpu)) != 0;
  }
  [[nodiscard]] bool counts_slot_traffic() const {
    return (cluster_slot_stats_enabled & (kSlotStatsAll | kSlotStatsNet)) != 0;
  }
};

struct PersistenceSettings {
  std::vector<SavePoint> save;
  std::string dbfilename;
  bool rdbcompression{};
  bool rdbchecksum{};
  RdbFormat rdb_format{};  // our own
  bool rdb_del_sync_files{};
  bool rdb_skip_unsupported{};
  bool rdb_save_incremental_fsync{};
  bool stop_writes_on_bgsave_error{};
  bool appendonly{};
  std::string appendfilename;
  std::string appenddirname;
  AppendFsync appendfsync{};
  bool no_appendfsync_on_rewrite{};
  bool aof_rewrite_incremental_fsync{};
  bool aof_load_truncated{};
  bool aof_use_rdb_preamble{};
  bool aof_timestamp_enabled{};
  bool aof_disable_auto_gc{};
  int auto_aof_rewrite_percentage{};
  std::uint64_t auto_aof_rewrite_min_size{};
  std::int64_t rdb_key_save_delay{};
  std::int64_t key_load_delay{};
  std::int64_t loading_process_events_interval_bytes{};
};

struct ReplicationSettings {
  PrimaryAddress replicaof;
  std::string masteruser;
  std::string masterauth;  // As configured. Logins use Settings::effective_masterauth().
  bool replica_serve_stale_data{};
  bool replica_read_only{};
  bool replica_lazy_flush{};
  bool replica_ignore_maxmemory{};
  bool replica_announced{};
  bool replica_ignore_disk_write_errors{};
  int replica_priority{};
  std::string replica_announce_ip;
  std::uint16_t replica_announce_port{};
  bool repl_diskless_sync{};
  seconds repl_diskless_sync_delay{};
  int repl_diskless_sync_max_replicas{};
  DisklessLoad repl_diskless_load{};
  bool repl_disable_tcp_nodelay{};
  seconds repl_ping_replica_period{};
  seconds repl_timeout{};
  std::uint64_t repl_backlog_size{};
  seconds repl_backlog_ttl{};
  int min_replicas_to_write{};
  seconds min_replicas_max_lag{};
  PropagationErrors propagation_error_behavior{};
  // oldest-peer, our own: what an operator has said, and what replicas have lowered it to since.
  PeerAge oldest_peer_given{};
  PeerAge oldest_peer_found{};
  // Setting oldest-peer, even to its current value, forgets the former replicas that lack a built-in module.
  std::uint64_t oldest_peer_assignments = 0;

  [[nodiscard]] PeerAge oldest_peer() const { return std::max(oldest_peer_given, oldest_peer_found); }
};

struct ModuleSettings {
  static constexpr std::int64_t kMaxBloomCapacity = 1 << 30;
  static constexpr std::int64_t kMaxBloomExpansion = 32768;

  ModuleSet builtin_modules{};
  double bf_error_rate{};
  std::uint64_t bf_initial_size{};
  std::uint32_t bf_expansion_factor{};
};

struct ClusterSettings {
  bool cluster_enabled{};
  std::string cluster_config_file;
  milliseconds cluster_node_timeout{};
  std::uint16_t cluster_port{};  // 0: port + 10000
  std::string cluster_announce_ip;
  std::string cluster_announce_hostname;
  std::uint16_t cluster_announce_port{};
  std::uint16_t cluster_announce_tls_port{};
  std::uint16_t cluster_announce_bus_port{};
  std::string cluster_announce_human_nodename;
  std::string cluster_announce_client_ipv4;
  std::string cluster_announce_client_ipv6;
  std::uint16_t cluster_announce_client_port{};
  std::uint16_t cluster_announce_client_tls_port{};
  EndpointType cluster_preferred_endpoint_type{};
  bool cluster_require_full_coverage{};
  bool cluster_allow_reads_when_down{};
  bool cluster_allow_pubsubshard_when_down{};
  bool cluster_allow_replica_migration{};
  int cluster_migration_barrier{};
  FailbackMode cluster_failback{};
  std::string availability_zone;
  std::string cluster_host_name;
  bool cluster_replica_exchange{};
  SyncMode sync_replication{};
  ClusterQuorum cluster_quorum{};
  int min_sync_replicas{};
  milliseconds sync_recovery_timeout{};
  milliseconds sync_script_timeout{};
  bool sync_seal_writes{};
  bool cluster_replica_no_failover{};
  int cluster_replica_validity_factor{};
  std::uint64_t cluster_link_sendbuf_limit{};
  std::vector<ServerAddress> cluster_seeds;  // our own, as the next two
  int cluster_shards{};
  int cluster_replicas{};
  std::int64_t cluster_slot_migration_log_max_len{};
  std::int64_t slot_migration_max_failover_repl_bytes{};
  bool cluster_handover_on_shutdown{};  // our own
  bool notify_cluster_wide{};           // our own
  // Our own. The first secret signs, and a second one is taken from others as well.
  std::vector<std::string> cluster_secret;
  std::string cluster_secret_file;
  ClusterSecretMode cluster_secret_mode{};
  bool cluster_bus_port_protected_mode{};
  bool cluster_settings{};
  std::vector<std::string> cluster_settings_ignore;  // Canonical names (shared_names.h), or "*".
  // This is not a directive. It holds the values of CLUSTER APPLY (shared_document.h), and may be null.
  std::shared_ptr<const SharedDocument> shared;
  bool cluster_witness{};
  bool cluster_replace_by_hostname{};
  std::string group_name;
  std::uint16_t group_discovery_port{};
  std::uint16_t group_announce_discovery_port{};
  std::string group_discovery_pass;
  // This is not a directive. It is true while the node is in a replica group or waits for one, and false
  // while a node with `group-name` is a plain server.
  bool follows_group{};

  [[nodiscard]] bool has_group_name() const { return !group_name.empty(); }
  // Returns whether the node has a bus port and a nodes.conf. Only `cluster_enabled` gives it slots.
  [[nodiscard]] bool is_on_bus() const { return cluster_enabled || has_group_name(); }
  [[nodiscard]] bool may_replicate_synchronously() const {
    return is_on_bus() && sync_replication != SyncMode::kNo;
  }
  // Returns whether the cluster protocol chooses the node's role, instead of `replicaof`.
  [[nodiscard]] bool bus_decides_role() const { return cluster_enabled || follows_group; }
};

struct TlsSettings {
  std::uint16_t tls_port{};
  int tls_session_cache_size{};
  seconds tls_session_cache_timeout{};
  bool tls_cluster{};
  // This is not a directive. It is true if the configuration does not name `tls-cluster`, which is on because
  // the node serves only TLS.
  bool is_tls_cluster_implied{};
  bool tls_replication{};
  bool metrics_tls{};
  TlsAuthClients tls_auth_clients{};
  TlsUserField tls_auth_clients_user{};
  bool tls_prefer_server_ciphers{};
  bool tls_session_caching{};
  std::string tls_cert_file;
  std::string tls_key_file;
  std::string tls_key_file_pass;
  std::string tls_client_cert_file;
  std::string tls_client_key_file;
  std::string tls_client_key_file_pass;
  std::string tls_dh_params_file;
  std::string tls_ca_cert_file;
  std::string tls_ca_cert_dir;
  std::string tls_protocols;
  std::string tls_ciphers;
  std::string tls_ciphersuites;
  seconds tls_auto_reload_interval{};  // Valkey's; 0: never
  bool tls_cluster_accept_plain{};     // our own
  bool tls_share_port{};               // our own
  TlsVerifyHost tls_verify_host{};     // our own

  // Certificates are loaded only then.
  [[nodiscard]] bool uses_tls() const {
    return tls_port != 0 || tls_cluster || tls_replication || metrics_tls;
  }
};

// A class that needs one subject takes a reference to that struct alone.
struct Settings : NetworkSettings,
                  ProcessSettings,
                  AccessSettings,
                  KeyspaceSettings,
                  MemorySettings,
                  EncodingSettings,
                  ScriptSettings,
                  StatisticsSettings,
                  PersistenceSettings,
                  ReplicationSettings,
                  ClusterSettings,
                  ModuleSettings,
                  TlsSettings {
  [[nodiscard]] const Compat& compat() const { return compat_of(redis_compat_version); }
  // Of the files and payloads that are for nobody in particular.
  [[nodiscard]] RdbAudience rdb_audience() const { return audience_of(rdb_format, oldest_peer()); }
  // Returns whether `masterauth` is unset and `requirepass` takes its place. It does not if the node logs in
  // as another user, or may log in with its certificate.
  [[nodiscard]] bool masterauth_follows_requirepass() const {
    return masterauth.empty() && masteruser.empty() && tls_auth_clients_user == TlsUserField::kOff;
  }
  // Returns the password with which this node logs in to other nodes, or an empty string if it has none.
  [[nodiscard]] const std::string& effective_masterauth() const {
    return masterauth_follows_requirepass() ? requirepass : masterauth;
  }
  // The port by which this server is named to people, and in the names of its files.
  [[nodiscard]] std::uint16_t main_port() const { return port != 0 ? port : tls_port; }
  // The port that replicas and Sentinels are told.
  [[nodiscard]] std::uint16_t replication_port() const {
    return tls_replication && tls_port != 0 ? tls_port : main_port();
  }
};

}  // namespace skein
