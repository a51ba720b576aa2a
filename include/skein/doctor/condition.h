// Diagnoses local conditions that keep a node from serving clients, and suggests fixes. The server fills in a
// NodeCondition on demand (src/server/reports/condition_source.cc), and the checks are pure functions of it.
// Cluster-wide problems are diagnosed in cluster/node/diagnosis.
//
// To add a finding, add a field here and set it in the server, add a row to findings.inc, and add a check to
// a table in src/doctor/.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <skein/base/link_rejection.h>
#include <skein/base/snapshot_shortage.h>
#include <skein/base/successor_check.h>
#include <skein/base/time.h>
#include <skein/doctor/finding.h>
#include <skein/doctor/survival.h>

namespace skein {

// The advice of the log and DOCTOR for a restored file that is not being served.
inline constexpr const char* kFinishRestore =
    "stop the replicas and move their data files away, stop the primary with SHUTDOWN NOSAVE NOW, replace its "
    "data files with the copy, and start it first. This discards the shard's current data. If slots have moved "
    "since the backup, load the files of all shards into an empty cluster with skein-server --restore instead";

// The state that DOCTOR checks. The default values describe a healthy node.
struct NodeCondition {
  std::uint16_t port = 0;
  bool is_replica = false;
  bool in_cluster = false;
  std::size_t replicas = 0;  // The number of connected replicas.

  // The state of persistence.
  std::string folder;                     // The value of the `dir` directive.
  std::string aof_error;                  // Why the AOF cannot be written, or empty if it can.
  std::uint64_t aof_unwritten_bytes = 0;  // Bytes of acknowledged writes not yet in the AOF.
  bool last_snapshot_failed = false;      // The last background save ended with an error.
  bool refuses_for_snapshots = false;     // Writes are refused by stop-writes-on-bgsave-error.
  SnapshotShortage snapshot_shortage = SnapshotShortage::kNone;
  std::optional<LargeSnapshot> large_snapshot;
  bool is_disk_full = false;  // A file could not be written for lack of space.

  // Reasons why a restart would not bring this node back with its data. Each is empty unless it applies.
  std::string start_error;
  std::string unwritable_path;
  std::string configured_folder;  // The next start would use this directory instead of `folder`.

  std::vector<std::string> kept_copies;  // Paths or path prefixes of backups of replaced data files.
  // The error from writing a backup of loaded keys whose slots this shard has lost, or empty.
  std::string kept_copy_error;
  // Keys that a full sync or the loss of slots has removed, although no other node may have their writes.
  struct DiscardedKeys {
    std::uint64_t keys = 0;
    std::string copy;   // The path of the kept copy.
    std::string error;  // Why there is no copy.
    std::string cause{};
  };
  std::optional<DiscardedKeys> discarded;
  std::optional<DiscardedKeys> discarded_tail;

  // The name of the key that marks an unfinished --restore. Empty if this node has no such key.
  std::string restore_marker;

  // Set while commands are refused with an OOM error.
  struct MemoryShortage {
    std::uint64_t used = 0;
    std::uint64_t limit = 0;            // The effective maxmemory.
    std::string policy;                 // The value of maxmemory-policy.
    std::uint64_t container_limit = 0;  // The cgroup's limit, or 0 if there is none.
    bool is_limited_by_container = false;
  };
  std::optional<MemoryShortage> memory_shortage;

  // Set while activedefrag is off although it would free a lot of memory.
  struct Fragmentation {
    std::uint64_t allocated = 0;
    std::uint64_t wasted = 0;
  };
  std::optional<Fragmentation> fragmentation;

  // Set if io-threads is higher than the number of available cores.
  struct CappedThreads {
    int configured = 0;
    int cores = 0;
  };
  std::optional<CappedThreads> capped_io_threads;

  // Conditions that block or reject clients.
  std::optional<int> loading_percent;  // Set while the dataset is loading and clients get LOADING.
  // Set while a crashed primary recovers. It is the replica that is being copied, or empty during the wait.
  std::optional<std::string> recovers_from;
  bool awaits_first_sync = false;  // This replica has no data yet, and answers reads of keys with LOADING.
  struct Pause {
    bool of_all = false;  // Reads are paused as well as writes.
    milliseconds left{};
  };
  struct Script {
    std::string name;
    std::string client;
    milliseconds runs_for{};
    std::string kill_command;
    bool has_written = false;
    bool refuses = false;  // Other clients now get BUSY instead of waiting.
  };
  std::optional<Script> script;               // The running script, which blocks other clients.
  std::optional<Pause> pause;                 // Set while CLIENT PAUSE is in effect.
  bool is_failing_over = false;               // FAILOVER is waiting for a replica to catch up.
  std::size_t max_clients = 0;                // The value of maxclients if it is reached, otherwise 0.
  std::uint64_t protected_mode_refusals = 0;  // Connections refused by protected mode; 0 once it is off.
  // requirepass is set, but the default user does not have that password.
  bool is_requirepass_unused = false;
  bool has_failed_reload = false;
  bool is_bound_away_from_seeds = false;    // It listens only on loopback, but its seeds are elsewhere.
  std::optional<milliseconds> shutdown_in;  // How much longer a shutdown will wait for replicas.
  std::optional<milliseconds> shutdown_refused_ago;  // The time since a shutdown was refused.
  bool shutdown_was_unsafe = false;                  // SHUTDOWN SAFE was refused as this node owned slots.

  // The state of this primary's replicas.
  std::uint64_t replicas_in_sync = 0;  // Replicas that are fully synced and have responded recently.
  std::uint64_t replicas_syncing = 0;  // Replicas with a full sync in progress.
  std::uint64_t replicas_wanted = 0;   // The value of min-replicas-to-write while it is not met, otherwise 0.
  // How far the in-sync replicas are behind, while that slows down the writers.
  std::optional<milliseconds> throttling_lag;

  // These two are set only under Sentinel.
  std::vector<FlawedReplica> flawed_replicas;
  bool has_last_promotable_replica = false;  // This primary has replica-priority 0.

  // Compatibility with replicas that run older Redis versions.
  struct LoweredPeer {
    std::string version;  // The version that oldest-peer was lowered to.
    std::string by;
    bool is_connected = false;  // A replica that needs this older version is connected.
  };
  std::optional<LoweredPeer> lowered_peer;
  // Set if an enabled built-in module cannot create keys because of a replica.
  struct LackedModule {
    std::string values;
    std::string replica;
  };
  std::optional<LackedModule> lacked_module;
  struct RefusedReplica {
    std::string address;
    std::string reason;
    std::string cure;
  };
  std::optional<RefusedReplica> refused_replica;

  // How much longer this primary refuses writes after asking a Sentinel for a failover.
  std::optional<milliseconds> resigned_for;

  // Set while this replica's link to its primary is down.
  struct LostPrimary {
    std::string address;
    std::int64_t down_seconds = -1;  // It is -1 if this replica has never synced.
    std::string trouble;             // Why the last full sync failed.
    bool is_copying = false;         // A full sync has been requested or is in progress.
    bool refuses_reads = false;      // True if replica-serve-stale-data is no.
    LinkRejection rejection = LinkRejection::kNone;
    std::string user{};  // The value of masteruser.
  };
  std::optional<LostPrimary> lost_primary;
  std::uint64_t lacking_writes = 0;  // The number of replicated writes that failed on this replica.
  // For how long a failover has kept this replica from applying the stream, if that is unusually long.
  std::optional<seconds> stream_paused_for;

  // The validity period of a TLS certificate, relative to now.
  struct Certificate {
    std::string file;
    seconds begins_in{};  // Negative once the validity period has started.
    seconds ends_in{};
  };
  std::vector<Certificate> certificates;
  // The path of a certificate that is used for outgoing connections but is not valid for TLS clients.
  std::string server_only_certificate;
  std::string tls_reload_error;  // Why the TLS files on disk could not be reloaded.
  struct PlainBus {
    std::size_t links = 0;
    std::vector<std::string> members_away;
  };
  std::optional<PlainBus> plain_bus;  // Set while the bus accepts non-TLS links despite tls-cluster.

  // An outgoing bus connection that failed because of TLS or the cluster secret.
  struct RefusedLink {
    std::string address;
    std::string why;
    NodeId node{};  // It is none if no member has that address.
  };
  std::vector<RefusedLink> refused_links;
  std::size_t other_members = 0;
  NodeId id{};

  // Shows which nodes share this node's cluster secrets. A node that does not sign packets counts as having
  // none.
  struct BusSecret {
    struct Member {
      std::string name;
      bool has_first = false;  // The peer has this node's first secret.
      bool has_second = false;
      bool signs_with_first = false;
      NodeId id{};
      bool signs = false;  // The peer has signed a packet on a current connection.
    };
    bool is_required = false;
    bool has_second = false;
    std::vector<Member> members;
  };
  std::optional<BusSecret> bus_secret;

  bool cluster_state_unsaved = false;  // The cluster-config-file cannot be written.
  IsShared is_shared{};

  Safeguards safeguards{};
  // Clients need a password, but other hosts can use the cluster bus without it, a secret or a certificate.
  struct OpenBus {
    enum class Cause : std::uint8_t { kNoMasterauth, kAcceptMode, kNewNode, kUnsignedMembers };
    Cause cause = Cause::kNoMasterauth;
    std::vector<std::string> members{};  // These do not sign with this node's password.
  };
  std::optional<OpenBus> open_bus;
};

// Returns the node's own findings, in the order of order_by_cause().
[[nodiscard]] std::vector<Diagnosis> examine(const NodeCondition& node);

// Returns the text reply to CLUSTER DOCTOR for a server that is not in cluster mode.
[[nodiscard]] std::string format_report(const NodeCondition& node);

}  // namespace skein
