// Runs the jobs of atomic slot migration, one at a time: it validates and queues them, and drives the
// protocol between the two primaries until the source allows the target to take the slots. SlotTransfer
// (slot_transfer.h) does the rest.
#pragma once

#include <deque>
#include <set>

#include <skein/cluster/node/migration/migrator.h>

#include "state/member_part.h"

namespace skein::member {

class Decisions;
class SlotTransfer;
class ManualFailoverState;
class MarkStore;
class SlotMoves;
class SyncSource;

class MigrationJobs final : public Part, public SlotMigrator {
 public:
  struct Uses {
    Decisions& decisions;
    SlotTransfer& transfer;
    const ManualFailoverState& mf_state;
    MarkStore& store;
    const SlotMoves& moves;
    const SyncSource& following;
  };
  MigrationJobs(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  [[nodiscard]] std::vector<MigrationStep> advance(const MigrationOwnerStatus& status, Now now);

  Result<std::vector<JobId>> start_exports(std::span<const MigrationRequest> requests, Now now) override;
  Result<void> cancel_exports(Now now) override;
  Result<void> start_import(const NodeId& source, const JobId& job, const SlotBitmap& slots,
                            Now now) override;
  [[nodiscard]] std::vector<std::string> check_job(const MigrationJob& job) const override;
  [[nodiscard]] std::optional<Slot> find_leaving_slot(Slot from) const override;
  [[nodiscard]] std::optional<NodeId> find_target_of_primary(Slot slot) const override;
  void on_link_message(LinkMessage message, std::string_view detail, Now now) override;
  void on_link_failed(std::string reason, Now now) override;
  void set_draining(bool is_draining) override;
  void follow_marks(std::string_view text) override;
  [[nodiscard]] const MigrationMarks& marks() const override;
  [[nodiscard]] bool is_busy() const override;
  [[nodiscard]] const SlotAccess& slot_access() const override;
  [[nodiscard]] const MigrationJob* current_job() const override { return job_ ? &*job_ : nullptr; }
  [[nodiscard]] std::vector<const MigrationJob*> jobs() const override;
  [[nodiscard]] std::string describe_wait() const override;

  // Returns whether the current job has been in one state for some seconds.
  [[nodiscard]] bool is_slow(MonoTime now) const;
  [[nodiscard]] std::string name_current_job() const;

 private:
  using State = MigrationJob::State;

  [[nodiscard]] bool has_link() const { return job_ && job_->state < State::kSettling; }
  // Returns why the job cannot start or continue, or an empty string.
  [[nodiscard]] std::string find_obstacle(const MigrationJob& job) const;
  [[nodiscard]] std::string find_unsupported_node(NodeIndex primary) const;
  // Returns Valkey's error text if this node does not own all of the slots, or an empty string.
  [[nodiscard]] std::string check_ownership(const SlotBitmap& slots) const;
  [[nodiscard]] std::optional<Slot> find_slot_with_keys(const SlotBitmap& slots) const;

  void start_next(Now now);
  void adopt_marks(Now now);
  void continue_export(MigrationJob& job, const MigrationOwnerStatus& status, Now now);
  void continue_import(MigrationJob& job, const MigrationOwnerStatus& status, Now now);
  void enter(MigrationJob& job, State state, Now now);
  void send(LinkMessage message);
  void sync_aof(const MigrationOwnerStatus& status);
  void requeue(std::string reason, Now now);
  void finish_current(State state, std::string message, Now now);
  void finish(MigrationJob job, State state, std::string message, Now now);

  const Uses uses_;
  std::deque<MigrationJob> queue_;
  std::optional<MigrationJob> job_;
  std::deque<MigrationJob> finished_;
  std::vector<MigrationStep> steps_;
  MonoTime retry_at_{};
  MonoTime entered_at_{};      // When the current job entered its state.
  bool is_state_new_ = false;  // The action that begins this state has not been taken yet.
  MigrationShardId other_shard_;
  ReplOffset must_be_fsynced_;
  MigrationOwnerStatus last_status_;
};

}  // namespace skein::member
