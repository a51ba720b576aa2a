// Moves the ownership of migrated slots with a two-phase commit that the target decides. All progress is
// recorded in the saved and replicated migration state (the marks), so a promoted or restarted primary
// continues with the same code. The rule numbers in comments refer to src/cluster/node/migration/README.md.
#pragma once

#include <skein/cluster/node/migration/migrator.h>

#include "state/member_part.h"
#include "state/node_quorum.h"
#include "state/own_claim.h"

namespace skein::member {

class Decisions;
class Epochs;
class Heartbeats;
class InSyncSet;
class MarkStore;
class Owners;
class RestartGuard;
class Roles;
class ShardRecords;
class WriteLease;

class SlotTransfer final : public Part {
 public:
  struct Uses {
    Decisions& decisions;
    Epochs& epochs;
    Heartbeats& heartbeats;
    const InSyncSet& in_sync;
    MarkStore& store;
    Owners& owners;
    const RestartGuard& guard;
    Roles& roles;
    const ShardRecords& records;
    const WriteLease& write_lease;
    const OwnClaim& own_claim;
    const NodeQuorum& quorum;
  };
  SlotTransfer(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Checks whether the replicas have saved the migration state, and advances the handover as far as possible.
  // `has_link` is true while the current migration job still uses its connection to the other primary.
  void update(const MigrationOwnerStatus& status, bool has_link, Now now);
  // Sends a changed migration state to the replicas, and exchanges the job's phase with the other shard.
  // Called after `update` and after any change of that state.
  void publish(std::vector<MigrationStep>& steps, Now now);

  // Returns whether the migration state may be changed now.
  [[nodiscard]] bool may_write() const { return may_write_; }
  // Returns whether this primary and its replicas have saved the migration state, so that it survives a
  // failover.
  [[nodiscard]] bool is_durable() const { return is_durable_; }
  // Returns a human-readable reason why is_durable() is still false.
  [[nodiscard]] std::string describe_wait() const;
  // Returns how long a slot handover that can still be undone may wait before it is aborted.
  [[nodiscard]] nanoseconds undo_limit() const;
  // Returns why the last job ended without moving its slots, or an empty string if it moved them.
  [[nodiscard]] const std::string& failure() const { return failure_; }

  // The caller must check may_write() before calling begin() or set_phase(), which change the migration
  // state.
  void begin(const MigrationJob& job, MonoTime now);
  void set_phase(MigrationPhase phase, const MigrationShardId& other_shard, MonoTime now);

  void on_grant_sent(MonoTime now);
  void on_link_lost() { asks_at_ = {}; }
  void set_draining(bool is_draining) { is_draining_ = is_draining; }

  [[nodiscard]] const SlotAccess& slot_access() const { return access_; }
  // Returns whether the handover of slots has waited for longer than the node timeout.
  [[nodiscard]] bool is_handover_overdue(MonoTime now) const;
  [[nodiscard]] SlotBitmap unowned_slots() const;

 private:
  [[nodiscard]] bool is_acting_primary(MonoTime now) const;
  [[nodiscard]] NodeIndex find_unconfirmed_replica() const;
  [[nodiscard]] bool passes_barrier(MonoTime now) const;
  [[nodiscard]] bool is_other_shard_gone() const;
  [[nodiscard]] bool may_end() const;
  [[nodiscard]] SlotBitmap without_returned_slots(SlotBitmap slots) const;

  void change(MigrationMarks marks, MonoTime now);
  void end(std::string failure, Now now);
  void continue_as_source(Now now);
  void release(Now now);
  void continue_as_target(Now now);
  [[nodiscard]] bool claim(const SlotBitmap& slots, Now now);
  void replicate_marks(std::vector<MigrationStep>& steps, MonoTime now);
  void send_to(NodeIndex index, MessageType type, Now now);
  void update_access(Now now);

  const Uses uses_;
  bool was_primary_ = false;
  bool may_write_ = false;
  bool is_durable_ = false;
  // The handover can still be undone: this process has entered the phase kGranted or kTaken, but has not told
  // the other shard yet.
  bool may_undo_ = false;
  // The source has granted the slots, and this node has been the acting primary ever since it learned that.
  bool is_granted_ = false;
  bool is_draining_ = false;
  std::string failure_;

  MonoTime changed_at_{};  // When the migration state last changed, or this node became a primary.
  MonoTime asks_at_{};
  MonoTime pings_at_{};
  std::uint64_t replicated_revision_ = 0;
  MonoTime replicated_at_{};
  // A replica that has reached this replication offset has received the current migration state.
  std::optional<ReplOffset> marks_offset_;
  std::uint64_t marks_barrier_ = 0;
  std::uint64_t claim_barrier_ = 0;

  SlotAccess access_;
  std::array<std::uint64_t, 3> access_inputs_{};
};

}  // namespace skein::member
