// The interface between the state machine of atomic slot migration and its owner (the server or the
// simulator), which has the data and the connection between the two primaries (the link). See
// src/cluster/node/migration/README.md.
//
// The methods of SlotMigrator only record what has happened. After calling any of them, and after every other
// input to the ClusterNode, the owner calls ClusterNode::advance_migration until it returns no steps. Each
// time, the owner applies `slot_access` first and then performs the steps in order.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/result.h>
#include <skein/base/time.h>
#include <skein/cluster/node/types/migration_marks.h>

namespace skein {

struct MigrationRequest {
  SlotBitmap slots;
  NodeId target;
};

// The control messages on the link, in the order in which they are sent.
enum class LinkMessage : std::uint8_t {
  kBusy,    // The target's reply to ESTABLISH if the source should retry later.
  kAccept,  // The target's reply to ESTABLISH if it accepts the migration.
  kSnapshotEnd,
  kRequestPause,  // The target is ready for the source to pause writes. Carries the target's shard ID.
  kPaused,        // The source has paused writes. Carries the source's shard ID.
  kRequestFailover,
  kGrant
};

struct MigrationStep {
  enum class Kind : std::uint8_t {
    kReplicateMarks,  // Append `text` to the replication stream. Replicas pass it to `follow_marks`.
    kConnect,         // Open the link to the target of `current_job`, and send ESTABLISH.
    kCopy,            // Send a snapshot, the writes made meanwhile, kSnapshotEnd, and all later writes.
    kSend,            // Send `message` after all data that is queued for the link.
    kPauseWrites,
    kResumeWrites,
    kSyncAof,
    kCloseLink  // `text` is the reason if the job has failed.
  };
  Kind kind = Kind::kCloseLink;
  LinkMessage message = LinkMessage::kAccept;
  MigrationShardId shard{};
  std::string text{};
};

struct MigrationOwnerStatus {
  // The node has loaded its data, follows no primary, and may append to its replication stream now.
  bool may_write = false;
  ReplOffset end;  // The end of the replication stream.
  // The replication offset up to which the AOF is fsynced. Unset if there is no AOF.
  std::optional<ReplOffset> fsynced;
  bool is_caught_up = false;  // So few writes are queued for the link that writers can be paused.
  std::size_t max_finished_jobs = 1000;
  bool is_saving_import =
      // This replica is still saving the imported keys, so it must not yet confirm the migration state to its
      // primary.
      false;
  // Why the transfer between the two primaries is waiting, or empty. The text must be a string literal.
  std::string_view link_wait{};
};

// How a slot migration restricts access to this node's keys.
struct SlotAccess {
  // The keys of these slots must be invisible to clients, and must neither expire nor be evicted.
  SlotBitmap hidden;
  SlotBitmap to_delete;  // The hidden slots whose keys this primary must delete.
  SlotBitmap blocked;    // Commands for these slots wait for the outcome of the handover.
  // The handover has stalled, so commands for `blocked` slots get CLUSTERDOWN instead of waiting.
  bool is_overdue = false;
  std::uint64_t revision = 0;
};

// An entry of CLUSTER GETSLOTMIGRATIONS.
struct MigrationJob {
  enum class State : std::uint8_t {
    kQueued,
    kConnecting,
    kAccepted,
    kCopying,
    kCopied,          // The target has the snapshot.
    kPauseRequested,  // Only the target has this state.
    kPaused,
    kGranting,
    kSettling,  // The transfer is over, and the shards settle the slots' owner over the cluster bus.
    kSucceeded,
    kFailed,
    kCancelled
  };

  JobId id;
  bool is_export = false;
  SlotBitmap slots;
  NodeId source;
  NodeId target;
  State state = State::kQueued;
  std::string message{};
  UnixMillis created{};
  UnixMillis updated{};

  // Returns the name of the Valkey migration state that is most similar to `state`.
  [[nodiscard]] std::string_view state_name() const;
};

class SlotMigrator {
 public:
  virtual ~SlotMigrator() = default;

  // Queues one migration job for each request and returns the job IDs. If any request is invalid, nothing is
  // queued. An error from this function or the next two can be sent to the client as it is.
  virtual Result<std::vector<JobId>> start_exports(std::span<const MigrationRequest> requests, Now now) = 0;
  virtual Result<void> cancel_exports(Now now) = 0;
  // Handles the source's CLUSTER SYNCSLOTS ESTABLISH. An error that starts with TRYAGAIN tells the source to
  // retry later (LinkMessage::kBusy).
  virtual Result<void> start_import(const NodeId& source, const JobId& job, const SlotBitmap& slots,
                                    Now now) = 0;

  // Returns the reasons why this node could not act as the job's source or target now. The list is empty if
  // it could.
  [[nodiscard]] virtual std::vector<std::string> check_job(const MigrationJob& job) const = 0;
  // Returns the lowest slot at or after `from` that this shard still owns, although a migration may already
  // have removed some of its keys from this node.
  [[nodiscard]] virtual std::optional<Slot> find_leaving_slot(Slot from) const = 0;
  // On a replica, returns the node to which its primary is moving the keys of `slot`, if there is one.
  [[nodiscard]] virtual std::optional<NodeId> find_target_of_primary(Slot slot) const = 0;

  // Handles a control message from the other primary of the migration. For kBusy, `detail` is the reason;
  // otherwise it is the sender's shard ID.
  virtual void on_link_message(LinkMessage message, std::string_view detail, Now now) = 0;
  // Reports that the connection between the primaries has broken, or that the copied data is invalid. This
  // fails the job, unless the source has already allowed the target to take the slots.
  virtual void on_link_failed(std::string reason, Now now) = 0;
  // While `is_draining` is true (during CLUSTER DRAIN), this node stays a primary after giving away its last
  // slot, instead of becoming a replica of the new owner.
  virtual void set_draining(bool is_draining) = 0;

  // Replaces this replica's migration state with `text`, which came in its primary's replication stream or
  // full sync.
  virtual void follow_marks(std::string_view text) = 0;
  [[nodiscard]] virtual const MigrationMarks& marks() const = 0;

  // Returns false if no job is running or queued. The server then need not call advance_migration when only
  // its MigrationOwnerStatus has changed.
  [[nodiscard]] virtual bool is_busy() const = 0;
  [[nodiscard]] virtual const SlotAccess& slot_access() const = 0;
  [[nodiscard]] virtual const MigrationJob* current_job() const = 0;
  // Returns why the current job is waiting before its handover, or an empty string.
  [[nodiscard]] virtual std::string describe_wait() const = 0;
  // Returns the queued, running and finished jobs, the newest first.
  [[nodiscard]] virtual std::vector<const MigrationJob*> jobs() const = 0;
};

}  // namespace skein
