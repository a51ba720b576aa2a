#include "migration/migration_jobs.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include <skein/base/assert.h>
#include <skein/cluster/node/types/names.h>
#include <skein/cluster/topology/slot_ranges.h>

#include "failover/sync_source.h"
#include "migration/slot_transfer.h"
#include "slots/slot_moves.h"
#include "state/decisions.h"
#include "state/manual_failover_state.h"
#include "state/mark_store.h"

namespace skein {

std::string_view MigrationJob::state_name() const {
  using Names = std::array<std::string_view, static_cast<std::size_t>(State::kCancelled) + 1>;
  static constexpr Names kExport{"queued",          "connecting",       "waiting-to-snapshot",
                                 "snapshotting",    "waiting-to-pause", "waiting-to-pause",
                                 "failover-paused", "failover-paused",  "failover-granted",
                                 "success",         "failed",           "cancelled"};
  static constexpr Names kImport{"queued",
                                 "connecting",
                                 "waiting-for-ack",
                                 "receiving-snapshot",
                                 "receiving-snapshot",
                                 "waiting-for-paused",
                                 "failover-requested",
                                 "failover-granted",
                                 "failover-granted",
                                 "success",
                                 "failed",
                                 "cancelled"};
  return (is_export ? kExport : kImport).at(static_cast<std::size_t>(state));
}

}  // namespace skein

namespace skein::member {

namespace {

using Step = MigrationStep::Kind;

constexpr seconds kMaxWritePause{1};
// Before the source pauses writes, a migration waits at most this long for the replicas and the AOF of either
// primary to catch up.
constexpr seconds kMaxCatchUp{60};
// The log and DOCTOR report a waiting job when it has been in one state for this long.
constexpr seconds kReportWaitAfter{3};

std::string name_job(const MigrationJob& job, const Topology& topology) {
  const NodeId& other_id = job.is_export ? job.target : job.source;
  const NodeIndex other = topology.find(other_id);
  return fmt::format("The migration of slots {} {} {}", describe_slots(job.slots),
                     job.is_export ? "to" : "from",
                     other.is_none() ? other_id.str() : name_node(topology.node(other)));
}

std::string describe_stray_keys(Slot slot) {
  return fmt::format("The target has keys in slot {}. See redis-cli --cluster check", slot.value);
}

}  // namespace

std::string MigrationJobs::find_unsupported_node(NodeIndex primary) const {
  std::vector<NodeIndex> nodes = topology_.replicas_of(primary);
  nodes.push_back(primary);
  for (const NodeIndex index : nodes) {
    const bool is_supported = index == kSelf ? settings_.mark_packets : uses_.store.may_keep_marks(index);
    if (is_supported || topology_.node(index).has_failed()) continue;
    return fmt::format(
        "Node {} does not support Skein's atomic slot migration. Upgrade it, or move the slots key by key with "
        "redis-cli --cluster reshard",
        name_node(topology_.node(index)));
  }
  return {};
}

std::string MigrationJobs::check_ownership(const SlotBitmap& slots) const {
  const SlotBitmap foreign = slots - topology_.slots_of(kSelf);
  if (foreign.empty()) return {};
  const NodeIndex owner = topology_.owner(first_slot(foreign));
  if (owner.is_none()) return fmt::format("Slot {} has no node served.", first_slot(foreign).value);
  return (slots - topology_.slots_of(owner)).empty() ? "Slots are not served by this node."
                                                     : "Requested slots span multiple shards";
}

std::optional<Slot> MigrationJobs::find_slot_with_keys(const SlotBitmap& slots) const {
  std::optional<Slot> found;
  slots.for_each([&](Slot slot) {
    if (!found && keys_.keys_in(slot) > 0) found = slot;
  });
  return found;
}

std::string MigrationJobs::find_obstacle(const MigrationJob& job) const {
  if (!self().is_primary()) return "Slot migration can only be used on primary nodes.";
  const NodeId& other_id = job.is_export ? job.target : job.source;
  const NodeIndex other = topology_.find(other_id);
  if (other.is_none()) return fmt::format("Unknown node name: {}", other_id.view());
  if (other == kSelf) return "Target node can not be this node.";
  const Node& node = topology_.node(other);
  if (!node.is_primary()) return fmt::format("Node {} is not a primary", name_node(node));
  if (const Node& target = job.is_export ? node : self(); target.is_witness)
    return fmt::format("Node {} is a witness, which holds no slots or data", name_node(target));
  if (node.has_failed()) return fmt::format("Node {} has failed", name_node(node));
  if (uses_.mf_state.is_yielding()) return "A manual failover of this node is in progress";
  const SlotBitmap foreign = job.slots - topology_.slots_of(job.is_export ? kSelf : other);
  if (!foreign.empty())
    return fmt::format("Slot {} is not served by the source node", first_slot(foreign).value);
  for (const auto open : {topology_.migrating(), topology_.importing()}) {
    const auto found =
        std::ranges::find_if(open, [&](const OpenSlot& one) { return job.slots.has(one.slot); });
    if (found != open.end())
      return fmt::format("Slot {} is being moved key by key. See redis-cli --cluster check",
                         found->slot.value);
  }
  const std::string own = find_unsupported_node(kSelf);
  return own.empty() ? find_unsupported_node(other) : own;
}

std::vector<std::string> MigrationJobs::check_job(const MigrationJob& job) const {
  std::vector<std::string> obstacles{find_obstacle(job)};
  if (job_ || !queue_.empty())
    obstacles.emplace_back("Another slot migration is running. See CLUSTER GETSLOTMIGRATIONS");
  if (const auto slot = find_slot_with_keys(job.slots - marks().leftovers); slot && !job.is_export)
    obstacles.push_back(describe_stray_keys(*slot));
  if (shared_.awaits_settings)
    obstacles.emplace_back("This node has not received the cluster-wide settings yet");
  std::erase(obstacles, "");
  return obstacles;
}

std::optional<Slot> MigrationJobs::find_leaving_slot(Slot from) const {
  std::optional<Slot> found;
  const auto consider = [&](Slot slot) {
    if (slot >= from && (!found || slot < *found) && topology_.is_in_own_shard(slot)) found = slot;
  };
  for (const OpenSlot& open : topology_.migrating()) consider(open.slot);
  if (!self().is_replica()) return found;
  for (const ShownSlot& open : uses_.moves.shown_slots()) {
    if (!open.arrives) consider(open.slot);
  }
  // Include slots that the primary has just released, because the deletion of their keys can reach this
  // replica before it learns of the new owner.
  if (marks().phase == MigrationPhase::kReleased) marks().slots.for_each(consider);
  return found;
}

std::optional<NodeId> MigrationJobs::find_target_of_primary(Slot slot) const {
  if (!self().is_replica()) return std::nullopt;
  for (const ShownSlot& open : uses_.moves.shown_slots()) {
    if (open.slot == slot && !open.arrives) return open.other;
  }
  // As in find_leaving_slot, the deletions after an atomic migration can arrive before the new owner's claim.
  if (marks().phase != MigrationPhase::kReleased || !marks().slots.has(slot)) return std::nullopt;
  const NodeIndex target = uses_.store.other_primary();
  return target.is_none() ? std::nullopt : std::optional(topology_.node(target).id);
}

Result<std::vector<JobId>> MigrationJobs::start_exports(std::span<const MigrationRequest> requests, Now now) {
  // A slot belongs to at most one unfinished job, which limits the queue to 16,384 jobs.
  SlotBitmap moving = job_ && job_->is_export ? job_->slots : SlotBitmap{};
  for (const MigrationJob& queued : queue_) moving = moving | queued.slots;
  std::vector<MigrationJob> jobs;
  SlotBitmap requested;
  for (const MigrationRequest& request : requests) {
    const MigrationJob job{.id = NodeId::parse(random_.hex(NodeId::kSize)).value_or(NodeId{}),
                           .is_export = true,
                           .slots = request.slots,
                           .source = self().id,
                           .target = request.target,
                           .created = now.wall,
                           .updated = now.wall};
    if (const std::string error = check_ownership(job.slots); !error.empty() && self().is_primary())
      return Error("ERR " + error);
    if (const std::string obstacle = find_obstacle(job); !obstacle.empty()) return Error("ERR " + obstacle);
    if (const SlotBitmap twice = moving & job.slots; !twice.empty())
      return Error(fmt::format("ERR I am already migrating slot {}.", first_slot(twice).value));
    if (!(requested & job.slots).empty()) return Error("ERR Slot ranges in migrations overlap");
    requested = requested | job.slots;
    jobs.push_back(job);
  }
  std::vector<JobId> ids;
  for (MigrationJob& job : jobs) {
    ids.push_back(job.id);
    queue_.push_back(std::move(job));
  }
  return ids;
}

Result<void> MigrationJobs::cancel_exports(Now now) {
  const std::string reason = "cancelled by CLUSTER CANCELSLOTMIGRATIONS";
  const bool had_queue = !queue_.empty();
  for (MigrationJob& job : std::exchange(queue_, {})) finish(std::move(job), State::kCancelled, reason, now);
  if (!job_ || !job_->is_export) return had_queue ? Result<void>() : Error("ERR No migrations ongoing");
  if (!has_link()) {
    return Error(fmt::format("ERR Slots {} are being handed over, which cannot be cancelled{}",
                             describe_slots(job_->slots),
                             had_queue ? ". The queued jobs were cancelled" : ""));
  }
  finish_current(State::kCancelled, reason, now);
  return {};
}

Result<void> MigrationJobs::start_import(const NodeId& source, const JobId& job, const SlotBitmap& slots,
                                         Now now) {
  MigrationJob import{.id = job, .slots = slots, .source = source, .target = self().id, .created = now.wall};
  // If two nodes try to export slots to each other at the same time, the one with the higher ID postpones its
  // export.
  const bool yields = job_ && job_->state == State::kConnecting && source < self().id;
  if ((job_ && !yields) || (self().is_primary() && uses_.store.has_job()))
    return Error("TRYAGAIN The target is running another slot migration");
  if (shared_.awaits_settings) return Error(kAwaitsSettings);
  if (job == marks().job) return Error("ERR A slot migration with this name has already run");
  if (const std::string obstacle = find_obstacle(import); !obstacle.empty()) return Error("ERR " + obstacle);
  if (const auto slot = find_slot_with_keys(slots)) {
    return Error(marks().leftovers.has(*slot)
                     ? "TRYAGAIN The target is still deleting the keys of an earlier migration"
                     : "ERR " + describe_stray_keys(*slot));
  }
  if (yields) {
    // Give the postponed export a new ID, because its target may have seen the old ID and would reject a
    // second use.
    job_->id = NodeId::parse(random_.hex(NodeId::kSize)).value_or(NodeId{});
    requeue("this node is importing slots", now);
  }
  enter(job_.emplace(std::move(import)), State::kAccepted, now);
  return {};
}

void MigrationJobs::on_link_message(LinkMessage message, std::string_view detail, Now now) {
  struct Transition {
    bool is_export;
    LinkMessage message;
    State from;
    State to;
  };
  static constexpr Transition kTransitions[] = {
      {true, LinkMessage::kBusy, State::kConnecting, State::kQueued},
      {true, LinkMessage::kAccept, State::kConnecting, State::kAccepted},
      {true, LinkMessage::kRequestPause, State::kCopying, State::kCopied},
      {true, LinkMessage::kRequestFailover, State::kPaused, State::kGranting},
      {false, LinkMessage::kSnapshotEnd, State::kCopying, State::kCopied},
      {false, LinkMessage::kPaused, State::kPauseRequested, State::kPaused},
      {false, LinkMessage::kGrant, State::kPaused, State::kGranting}};
  if (!job_ || !has_link()) return;
  MigrationJob& job = *job_;
  const auto* const found = std::ranges::find_if(kTransitions, [&](const Transition& one) {
    return one.is_export == job.is_export && one.message == message && one.from == job.state;
  });
  if (found == std::end(kTransitions) || (is_state_new_ && job.state == State::kPaused && !job.is_export))
    return finish_current(State::kFailed, "a SYNCSLOTS message arrived out of order", now);
  if (message == LinkMessage::kBusy) return requeue(std::string(detail), now);
  if (message == LinkMessage::kRequestPause || message == LinkMessage::kPaused) {
    other_shard_ = NodeId::parse(detail).value_or(NodeId{});
    if (other_shard_.is_none())
      return finish_current(State::kFailed, "a SYNCSLOTS message has no valid shard ID", now);
  }
  job.message.clear();
  enter(job, found->to, now);
}

void MigrationJobs::on_link_failed(std::string reason, Now now) {
  uses_.transfer.on_link_lost();
  if (has_link()) finish_current(State::kFailed, std::move(reason), now);
}

void MigrationJobs::set_draining(bool is_draining) { uses_.transfer.set_draining(is_draining); }

void MigrationJobs::follow_marks(std::string_view text) {
  // Accept the state even if this node is a primary, because a replica that has just been promoted can still
  // be applying the old primary's stream.
  auto marks = parse_migration_marks(text);
  if (!marks)
    return log(EventLevel::kWarning, "Ignoring invalid slot migration state from this node's primary");
  // The replica from which this primary restores its data may have missed a job. Its data then has keys in
  // slots that have left the shard, and only this node knows that they are leftovers.
  if (const MigrationMarks& own = uses_.store.marks();
      uses_.following.is_restoring() && !own.shard.is_none()) {
    if (marks->shard.is_none()) return;
    SlotBitmap departed = (own.leftovers | own.slots) - topology_.slots_of(kSelf);
    if (marks->phase != MigrationPhase::kNone) departed = departed - marks->slots;
    marks->leftovers = marks->leftovers | departed;
  }
  uses_.store.set(std::move(*marks));
}

const MigrationMarks& MigrationJobs::marks() const { return uses_.store.marks(); }
const SlotAccess& MigrationJobs::slot_access() const { return uses_.transfer.slot_access(); }

bool MigrationJobs::is_busy() const {
  return job_ || !queue_.empty() || (self().is_primary() && uses_.store.has_job()) ||
         uses_.store.has_questions();
}

std::vector<const MigrationJob*> MigrationJobs::jobs() const {
  std::vector<const MigrationJob*> all;
  all.reserve(finished_.size() + 1 + queue_.size());
  for (const MigrationJob& job : finished_) all.push_back(&job);
  if (job_) all.push_back(&*job_);
  for (const MigrationJob& job : queue_) all.push_back(&job);
  std::ranges::reverse(all);
  return all;
}

bool MigrationJobs::is_slow(MonoTime now) const { return job_ && now - entered_at_ >= kReportWaitAfter; }

std::string MigrationJobs::name_current_job() const { return name_job(*job_, topology_); }

std::string MigrationJobs::describe_wait() const {
  if (!job_ || job_->state >= State::kPaused) return {};
  const SlotTransfer& transfer = uses_.transfer;
  if (!transfer.may_write()) return "writes are paused on this primary";
  if (!last_status_.link_wait.empty()) return std::string(last_status_.link_wait);
  switch (job_->state) {
    case State::kConnecting: return "the target has not accepted the job";
    case State::kCopying: return last_status_.is_caught_up ? "the target has not confirmed the snapshot" : "";
    case State::kPauseRequested: return "the source has not begun the handover";
    default: break;
  }
  if (!transfer.is_durable()) return transfer.describe_wait();
  return job_->is_export ? "the target has not received the latest writes" : "the AOF has not been fsynced";
}

std::vector<MigrationStep> MigrationJobs::advance(const MigrationOwnerStatus& status, Now now) {
  SlotTransfer& transfer = uses_.transfer;
  if (job_ && has_link()) {
    std::string obstacle = find_obstacle(*job_);
    // Abort the import if the source asks for the outcome before its grant of the slots has arrived, because
    // the source has then given up on the connection (rule 4).
    if (!job_->is_export && job_->state < State::kGranting && marks().job == job_->id &&
        uses_.store.reports().is_asked)
      obstacle = "the source's grant did not arrive in time";
    if (!obstacle.empty()) finish_current(State::kFailed, std::move(obstacle), now);
  }
  transfer.update(status, job_ && has_link() && job_->id == marks().job, now);
  if (job_ && has_link()) {
    job_->is_export ? continue_export(*job_, status, now) : continue_import(*job_, status, now);
  } else if (job_ && !self().is_primary() && uses_.store.has_job()) {
    finish_current(State::kFailed, "this node was replaced, and the new primary settles the job", now);
  } else if (job_ && (!uses_.store.has_job() || marks().job != job_->id)) {
    finish_current(transfer.failure().empty() ? State::kSucceeded : State::kFailed, transfer.failure(), now);
  }
  if (!job_ && self().is_primary() && uses_.store.is_handing_over()) adopt_marks(now);
  if (!job_) start_next(now);
  while (finished_.size() > status.max_finished_jobs) finished_.pop_front();
  transfer.publish(steps_, now);
  last_status_ = status;
  return std::exchange(steps_, {});
}

void MigrationJobs::start_next(Now now) {
  while (!queue_.empty() && now.mono >= retry_at_) {
    std::string obstacle = find_obstacle(queue_.front());
    if (obstacle.empty() && (uses_.store.has_job() || !uses_.transfer.may_write())) return;
    MigrationJob job = std::move(queue_.front());
    queue_.pop_front();
    if (!obstacle.empty()) {
      finish(std::move(job), State::kFailed, std::move(obstacle), now);
      continue;
    }
    enter(job_.emplace(std::move(job)), State::kConnecting, now);
    steps_.push_back({.kind = Step::kConnect});
    return;
  }
}

// Creates a job for an unfinished handover that began on the previous primary or before a restart, so that
// CLUSTER GETSLOTMIGRATIONS lists it.
void MigrationJobs::adopt_marks(Now now) {
  if (std::ranges::find(finished_, marks().job, &MigrationJob::id) != finished_.end()) return;
  const bool is_export = marks().phase != MigrationPhase::kTaken;
  const NodeId& other = marks().peers.front();
  enter(job_.emplace(MigrationJob{.id = marks().job,
                                  .is_export = is_export,
                                  .slots = marks().slots,
                                  .source = is_export ? self().id : other,
                                  .target = is_export ? other : self().id,
                                  .created = now.wall}),
        State::kSettling, now);
}

void MigrationJobs::continue_export(MigrationJob& job, const MigrationOwnerStatus& status, Now now) {
  SlotTransfer& transfer = uses_.transfer;
  const nanoseconds waited = now.mono - entered_at_;
  const bool is_pausing = job.state == State::kPaused || (job.state == State::kGranting && is_state_new_);
  if (is_pausing && waited > kMaxWritePause)
    return finish_current(State::kFailed, "the target did not catch up while writes were paused for a second",
                          now);
  const nanoseconds limit = job.state == State::kGranting ? transfer.undo_limit() : kMaxCatchUp;
  if (job.state >= State::kCopied && !transfer.is_durable() && waited > limit)
    return finish_current(State::kFailed, transfer.describe_wait(), now);
  if (!transfer.may_write()) return;

  if (job.state == State::kAccepted) {
    transfer.begin(job, now.mono);
    enter(job, State::kCopying, now);
    steps_.push_back({.kind = Step::kCopy});
  } else if (job.state == State::kCopied && transfer.is_durable() && status.is_caught_up) {
    // Pause writes first, because the target takes kPaused to mean that it has received every write (rule 1).
    steps_.push_back({.kind = Step::kPauseWrites});
    send(LinkMessage::kPaused);
    enter(job, State::kPaused, now);
  } else if (job.state == State::kGranting && std::exchange(is_state_new_, false)) {
    transfer.set_phase(MigrationPhase::kGranted, other_shard_, now.mono);
    steps_.push_back({.kind = Step::kResumeWrites});
  } else if (job.state == State::kGranting && transfer.is_durable()) {
    // The replicas have saved the phase kGranted, so the target may now be told to take the slots (rule 2).
    send(LinkMessage::kGrant);
    transfer.on_grant_sent(now.mono);
    enter(job, State::kSettling, now);
  }
}

void MigrationJobs::continue_import(MigrationJob& job, const MigrationOwnerStatus& status, Now now) {
  SlotTransfer& transfer = uses_.transfer;
  // An import does not wait for its grant once the source has asked for the outcome (rule 4).
  SKEIN_ASSERT(job.state == State::kGranting || !uses_.store.reports().is_asked || marks().job != job.id);
  const bool is_fsynced = !status.fsynced || *status.fsynced >= must_be_fsynced_;
  const nanoseconds waited = now.mono - entered_at_;
  // Fail the import if it has waited too long. In state kAccepted the source has had no reply yet, so the
  // limit is halved there. The import then fails before the source assumes that the connection is dead.
  if ((job.state == State::kAccepted && waited > kMaxCatchUp / 2) ||
      (job.state == State::kCopied && waited > kMaxCatchUp) ||
      (job.state == State::kGranting && waited > transfer.undo_limit()))
    return finish_current(State::kFailed,
                          is_fsynced ? transfer.describe_wait() : "the AOF has not been fsynced", now);
  if (!transfer.may_write()) return;

  if (job.state == State::kAccepted && std::exchange(is_state_new_, false)) {
    transfer.begin(job, now.mono);
  } else if (job.state == State::kAccepted && transfer.is_durable()) {
    // Accept keys only after this node and its replicas have saved the migration state. Otherwise a crash
    // could leave imported keys that no node knows to delete.
    enter(job, State::kCopying, now);
    send(LinkMessage::kAccept);
  } else if (job.state == State::kCopied && std::exchange(is_state_new_, false)) {
    // The replicas and the AOF catch up before the source pauses its writers, so that the pause is short.
    transfer.set_phase(MigrationPhase::kImported, {}, now.mono);
    sync_aof(status);
  } else if (job.state == State::kCopied && transfer.is_durable() && is_fsynced) {
    send(LinkMessage::kRequestPause);
    enter(job, State::kPauseRequested, now);
  } else if (job.state == State::kPaused && std::exchange(is_state_new_, false)) {
    sync_aof(status);
    send(LinkMessage::kRequestFailover);
  } else if (job.state == State::kGranting && is_fsynced) {
    transfer.set_phase(MigrationPhase::kTaken, other_shard_, now.mono);
    enter(job, State::kSettling, now);
  }
}

void MigrationJobs::enter(MigrationJob& job, State state, Now now) {
  job.state = state;
  job.updated = now.wall;
  entered_at_ = now.mono;
  is_state_new_ = true;
}

void MigrationJobs::send(LinkMessage message) {
  // Writes are paused before the target hears so (rule 1), and the grant follows a barrier (rule 2).
  SKEIN_ASSERT(message != LinkMessage::kPaused ||
               (!steps_.empty() && steps_.back().kind == Step::kPauseWrites));
  SKEIN_ASSERT(message != LinkMessage::kGrant || uses_.transfer.is_durable());
  steps_.push_back({.kind = Step::kSend, .message = message, .shard = marks().shard});
}

void MigrationJobs::sync_aof(const MigrationOwnerStatus& status) {
  must_be_fsynced_ = status.end;
  steps_.push_back({.kind = Step::kSyncAof});
}

void MigrationJobs::requeue(std::string reason, Now now) {
  if (!job_) return;
  steps_.push_back({.kind = Step::kCloseLink});
  job_->state = State::kQueued;
  job_->message = std::move(reason);
  queue_.push_front(std::move(*job_));
  job_.reset();
  retry_at_ = now.mono + kClusterTick;
}

void MigrationJobs::finish_current(State state, std::string message, Now now) {
  if (!job_) return;
  steps_.push_back({.kind = Step::kResumeWrites});
  steps_.push_back({.kind = Step::kCloseLink, .text = has_link() ? message : ""});
  MigrationJob job = std::move(*job_);
  job_.reset();
  finish(std::move(job), state, std::move(message), now);
}

void MigrationJobs::finish(MigrationJob job, State state, std::string message, Now now) {
  const std::string what = name_job(job, topology_);
  if (state == State::kSucceeded) {
    log(EventLevel::kNotice, fmt::format("{} finished in {} ms", what, (now.wall - job.created).count()));
  } else {
    uses_.decisions.decide(EventLevel::kWarning, "kMigrationFailed",
                           fmt::format("{} failed: {}", what, message), now);
  }
  job.state = state;
  job.message = std::move(message);
  job.updated = now.wall;
  finished_.push_back(std::move(job));
}

}  // namespace skein::member
