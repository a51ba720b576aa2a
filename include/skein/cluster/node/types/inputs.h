// The inputs that the server gives to the cluster state machine, other than packets and the time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/data_version.h>
#include <skein/base/ids.h>
#include <skein/base/time.h>
#include <skein/cluster/node/types/effects.h>
#include <skein/cluster/topology/slot_bitmap.h>

namespace skein {

struct DataPosition;

inline constexpr milliseconds kClusterTick{100};

// The cluster state machine's read-only view of the keyspace.
class SlotKeys {
 public:
  virtual ~SlotKeys() = default;
  [[nodiscard]] virtual std::uint64_t keys_in(Slot slot) const = 0;
  [[nodiscard]] virtual std::uint64_t total_keys() const = 0;
  // Returns whether this node's dataset contains later writes of the same replication stream as `place`.
  [[nodiscard]] virtual bool is_ahead_of(const DataPosition& /*place*/) const { return false; }
};

// The connection on which a packet arrived.
struct PacketOrigin {
  LinkId link;
  std::string_view remote_ip;  // The sender's IP address.
  std::string_view local_ip;   // The IP address of this node's end of the connection.
  bool is_signed = false;      // The packet was signed with the cluster secret.
  bool is_tls = false;
};

// The result of a ResolveName effect.
struct ResolvedName {
  std::string name;
  std::vector<std::string> ips;  // The addresses, in the order that the resolver returned them.
  std::string error{};           // Why the lookup failed, if `ips` is empty.
  friend bool operator==(const ResolvedName&, const ResolvedName&) = default;
};

// The result of a ProbePort effect.
struct ProbedPort {
  NodeId node;
  std::uint64_t request = 0;
  bool is_open = false;
};

// The status of this node's dataset and replication, as reported by the server.
struct DataStatus {
  // The offset that a replica reports if it has data without a known replication offset, or is still loading.
  // It means that there is data but clients cannot read it yet. No real stream is one byte long.
  static constexpr ReplOffset kUnknownOffset{1};
  ReplOffset offset;  // The replication offset that a primary has written or a replica has processed.
  bool primary_link_up = true;  // On a replica, whether the replication link is up.
  // On a replica, the time since anything arrived from its primary. It is max() if the replica has not synced
  // since it switched to that primary or the link was recreated.
  milliseconds primary_silence = milliseconds::max();
  bool awaits_full_sync = false;  // On a replica, whether a full sync is requested or in progress.
  std::string sync_trouble{};     // On a replica, why full syncs are failing; empty if they are not.
  // Whether the dataset is complete. False during loading and after a load that failed partway.
  bool is_whole = true;
  // On a primary, the number of online replicas that have responded recently; nullopt if not reported.
  std::optional<std::size_t> replicas_in_sync = std::nullopt;
  std::size_t replicas_syncing = 0;  // On a primary, the number of replicas in a full sync.
  bool disk_fails = false;    // A disk error makes this node refuse writes, or would if it were a primary.
  bool lacks_writes = false;  // This replica has skipped replicated writes that failed when it applied them.
  // The offset after the last write: the rest of the stream is pings and messages. Unset means `offset`.
  std::optional<ReplOffset> last_write = std::nullopt;
  bool has_functions = false;
  bool is_loading = false;  // The node is loading its files or a full sync.
  // A replica's data is not an exact copy of the stream that it has acknowledged: it has skipped a write,
  // changed or evicted a key by itself, or failed to load a full sync. A completed full sync clears this.
  bool has_diverged = false;
  // master_replid and master_replid2.
  ReplicationId replication_id{};
  ReplicationId former_replication_id{};
  // The position by which the data is ranked. After a restart it is the loaded position, until the node takes
  // a generation or syncs. While an RDB file is loading at startup, it is the position in the file's header.
  DataStamp stamp{};
  bool uses_granted_id = false;  // This primary has switched to an ID from RecoveryControl::id_grant().
  bool is_stopping = false;      // A shutdown has begun.
  // Since the data was loaded, the stream has had more than pings, migration marks, expiry and eviction.
  bool has_client_writes = false;
  // The data is from the outdated file of a full sync. It ranks as empty, and a promotion discards it.
  bool has_outdated_file = false;
  // These give the role of a standalone server that may become part of a replica group.
  bool is_replicating = false;
  bool is_failing_over = false;  // The FAILOVER command is in progress.
  // The data is, or is being, loaded from a file that an operator has put in place.
  bool is_placed_file = false;
  // These make a synchronous node report itself as sick.
  bool save_fails = false;                // The last save of nodes.conf has failed.
  bool accept_fails = false;              // accept() on the client port has just failed.
  bool is_busy = false;                   // Clients get BUSY errors.
  milliseconds script_time{0};            // For how long the current script has run.
  bool has_refused_remote_hosts = false;  // Protected mode is active, and has refused a connection.

  bool rewrites_aof = false;
  bool would_not_restart = false;  // The configuration or the directory would keep this node from returning.
  // The node is shutting down and saves its data, so it need not hand over to a flawed replica.
  bool stops_with_data = false;
  bool may_diverge = false;  // As a replica, this node would accept writes or evict keys by itself.
};

// The offset that a replica has acknowledged on the replication link, which is more recent than the one in
// its heartbeats. It is 0 if the replica is connected but has not synced from this primary.
struct AcknowledgedOffset {
  std::string ip;
  std::uint16_t port = 0;  // The replica's client port.
  ReplOffset offset;
};

// A step of an atomic slot migration, as a Redis 8 or Valkey 9 primary propagates it to its replicas.
struct AtomicMove {
  enum class Step : std::uint8_t {
    kCopying,  // The keys exist in both shards, and the slot owner's copy is authoritative.
    kArrived,  // The primary has received all keys and is taking over the slots.
    kOver,     // The migration has ended, and the keys exist in only one shard.
  };
  Step step;
  std::string_view name;  // Identifies the migration in later steps that do not list the slots.
  SlotBitmap slots;
};

// Selects the nodes to which a published message is forwarded.
enum class Audience : std::uint8_t {
  kEverybody,
  kShard,               // The primary and replicas of this node's shard.
  kKeyEventSubscribers  // The nodes that advertise subscribers to keyspace notifications.
};

}  // namespace skein
