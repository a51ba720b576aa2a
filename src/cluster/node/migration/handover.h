// Moves the ownership of a job's slots with a two-phase commit that the target decides. All progress is
// recorded in the marks, so a promoted or restarted primary continues with the same code. The rule numbers in
// comments refer to docs/internals/slot-migration.md.
#pragma once

#include <skein/cluster/node/migration/migrator.h>
#include <skein/doctor/finding.h>

#include "state/member_part.h"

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

class Handover final : public Part {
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
  };
  Handover(Knowledge& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Checks the barrier, and continues a handover as far as possible. `has_link` says whether the job of the
  // marks still uses its link.
  void update(const MigrationOwnerStatus& status, bool has_link, Now now);
  // Replicates changed marks, and sends questions and answers. Called after `update` and any change of marks.
  void publish(std::vector<MigrationStep>& steps, Now now);

  // Returns whether the marks may be changed now.
  [[nodiscard]] bool may_write() const { return may_write_; }
  // Returns whether the marks have passed the barrier, so that they survive a failover.
  [[nodiscard]] bool is_durable() const { return is_durable_; }
  // Returns what the barrier is waiting for.
  [[nodiscard]] std::string describe_wait() const;
  // Returns how long a handover may wait before it is undone, if that is still possible.
  [[nodiscard]] nanoseconds undo_limit() const;
  // Returns why the last job ended without moving its slots, or an empty string if it moved them.
  [[nodiscard]] const std::string& failure() const { return failure_; }

  // These require `may_write`.
  void begin(const MigrationJob& job, MonoTime now);
  void set_phase(MigrationPhase phase, const ShardId& other_shard, MonoTime now);

  void on_grant_sent(MonoTime now);
  void on_link_lost() { asks_at_ = {}; }
  void set_draining(bool is_draining) { is_draining_ = is_draining; }

  [[nodiscard]] const SlotAccess& slot_access() const { return access_; }
  [[nodiscard]] std::vector<Diagnosis> findings(MonoTime now) const;

 private:
  [[nodiscard]] bool is_acting_primary(MonoTime now) const;
  [[nodiscard]] NodeIndex find_unconfirmed_replica() const;
  [[nodiscard]] bool passes_barrier(MonoTime now) const;
  [[nodiscard]] bool is_other_shard_gone() const;
  [[nodiscard]] SlotBitmap unowned_slots() const;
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
  // This process has marked `granted` or `taken`, and has not told the other shard yet.
  bool may_undo_ = false;
  // The source has granted the slots, and this node has been the acting primary ever since it learned that.
  bool is_granted_ = false;
  bool is_draining_ = false;
  std::string failure_;

  MonoTime changed_at_{};  // When the marks last changed, or this node became a primary.
  MonoTime asks_at_{};
  MonoTime pings_at_{};
  std::uint64_t replicated_revision_ = 0;
  MonoTime replicated_at_{};
  std::optional<ReplOffset> marks_offset_;  // The stream contains the current marks before this offset.
  std::uint64_t marks_barrier_ = 0;
  std::uint64_t claim_barrier_ = 0;

  SlotAccess access_;
  std::array<std::uint64_t, 3> access_inputs_{};
};

}  // namespace skein::member
