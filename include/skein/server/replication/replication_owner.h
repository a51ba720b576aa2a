// The interface through which Replication queries and notifies the rest of the server.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/copy_kind.h>
#include <skein/base/data_version.h>
#include <skein/base/ids.h>
#include <skein/base/redis_version.h>
#include <skein/base/result.h>
#include <skein/base/shard_peers.h>
#include <skein/base/sync_token.h>
#include <skein/keyspace/database.h>
#include <skein/replication/sync_admission.h>

namespace skein {

struct PrimaryAddress;
struct RdbFacts;

// Describes a full sync that is about to replace this node's dataset.
struct DataReplacement {
  bool is_in_dump = false;             // True if the new dataset is already stored in `dbfilename`.
  std::optional<CopyKind> aof_copy{};  // Set if the old AOF must be kept.
};

// A full sync that has been received completely.
struct ReceivedSync {
  ReplicationId id;
  ReplOffset offset;
  std::uint64_t keys = 0;
  const RdbFacts& facts;
  bool is_in_keyspace = false;  // It was loaded directly into the keyspace, which was empty.
};

class ReplicationOwner {
 public:
  virtual ~ReplicationOwner() = default;

  // Called when the role, the state of the link to the primary, or the number of replicas changes.
  virtual void on_replication_changed() = 0;
  // Records in the configuration which primary this node now replicates, if any.
  virtual void on_following(const PrimaryAddress& primary) = 0;
  // Records in the configuration the version to which replicas have lowered oldest-peer.
  virtual void on_oldest_peer_found(PeerAge age) = 0;
  // Called when a replica acknowledges a replication offset.
  virtual void on_acknowledged() = 0;

  // A full sync calls these two in order while the old keys and files are still there. The first decides what
  // must be kept, and returns true if that needs a snapshot. keep_old_data() blocks to write it, unless
  // `snapshot` names a file with all keys. After an error, the RDB file must not be replaced.
  [[nodiscard]] virtual bool plan_replacement(const ReceivedSync& sync) = 0;
  [[nodiscard]] virtual Result<void> keep_old_data(const std::string& snapshot) = 0;
  // Called when a partial resync is accepted, before its stream changes the data.
  virtual void before_partial_resync() = 0;
  // Returns true if this node cannot write its files because the disk is full, and has kept copies on it.
  [[nodiscard]] virtual bool copies_fill_disk() const = 0;
  // A partial resync passes the shard's encoded recovery points on. The text is empty outside cluster mode.
  [[nodiscard]] virtual std::string recovery_points() const = 0;
  virtual void follow_recovery_points(std::string_view points) = 0;
  // A full sync calls these three in order as it replaces the dataset. At on_stream_restarts() the
  // replication stream is about to jump to another offset, so all its readers must detach. At on_new_data()
  // the RDB metadata in `facts` describes this node's data.
  virtual void before_new_data(const DataReplacement& by) = 0;
  virtual void on_stream_restarts() = 0;
  virtual void on_new_data(const RdbFacts& facts) = 0;
  virtual void free_later(std::vector<DetachedTables> tables) = 0;

  // Pauses or resumes client writes for the FAILOVER command.
  virtual void pause_writers(bool on) = 0;
  // Returns true during a manual failover or shutdown, when this node must add nothing to the replication
  // stream.
  [[nodiscard]] virtual bool writers_wait() const = 0;
  // Reports the position from which a replica asks to continue. It is called before a sync is admitted.
  virtual void on_sync_request(const ReplicationId& id, ReplOffset offset) = 0;
  // Returns RecoveryControl::id_grant(). It is called only in cluster mode.
  [[nodiscard]] virtual const std::optional<IdGrant>& id_grant() const = 0;
  // Returns the offset up to which this replica's seal lets it acknowledge writes on the link with `token`.
  [[nodiscard]] virtual ReplOffset seal_limit(const SyncToken& token) const = 0;
  // See SyncControl::holds_stream.
  [[nodiscard]] virtual bool holds_stream(const SyncToken& token) const = 0;
  [[nodiscard]] virtual ShardPeers shard_peers() const = 0;
  // Returns this node's state for the admission of a replica that has sent `token`.
  [[nodiscard]] virtual SyncSourceStatus sync_source_status(const SyncToken& token) const = 0;
  // These return the cluster node IDs of this node and of the node that it should replicate. Both are empty
  // outside cluster mode.
  [[nodiscard]] virtual NodeId own_id() const = 0;
  [[nodiscard]] virtual NodeId source_id() const = 0;
  // Returns the ID of the member that serves clients at this address, or an empty ID.
  [[nodiscard]] virtual NodeId member_at(std::string_view /*ip*/, std::uint16_t /*port*/) const { return {}; }
  // Returns true if this node is in a cluster that has no member with this ID.
  [[nodiscard]] virtual bool has_left_cluster(const NodeId& /*id*/) const { return false; }
  // Returns the token that this replica must present to its primary. It is empty without sync-replication.
  [[nodiscard]] virtual SyncToken source_token() const = 0;
  // Returns whether synchronous replication is on. Writes must then advance the replication offset even if no
  // replica is connected.
  [[nodiscard]] virtual bool commits_synchronously() const = 0;
  // Returns the offset that all members have reached, if this node is a synchronous primary that knows it.
  [[nodiscard]] virtual std::optional<ReplOffset> commit_offset() const = 0;
  // Returns how many bytes at the end of the stream are uncommitted and limited by the write window.
  [[nodiscard]] virtual std::size_t bytes_in_window() const = 0;
  // Returns whether this synchronous primary refuses writes until another replica is in sync.
  [[nodiscard]] virtual bool lacks_sync_replicas() const = 0;
  // Called when the keys of a synchronous node have been replaced outside the stream.
  virtual void on_keys_replaced() = 0;
};

}  // namespace skein
