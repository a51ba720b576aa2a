#include "migration/slot_transfer.h"

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/assert.h>
#include <skein/cluster/node/types/names.h>
#include <skein/cluster/topology/slot_ranges.h>

#include "elections/roles.h"
#include "failover/write_lease.h"
#include "links/heartbeats.h"
#include "restart_guard/restart_guard.h"
#include "slots/owners.h"
#include "state/decisions.h"
#include "state/epochs.h"
#include "state/mark_store.h"
#include "state/shard_records.h"
#include "sync/in_sync_set.h"

namespace skein::member {

namespace {

// After allowing the target to take the slots, the source waits this long before it asks whether the target
// has done so. If that query arrived before the permission, the target would abort the migration.
constexpr seconds kOutcomeDelay{1};
// The primary resends the migration state at these intervals while a replica reports a different state. A
// restarted replica may resume the replication stream after a state change that it never saved in nodes.conf.
constexpr seconds kRepeatDuringJob{1};
constexpr seconds kRepeatWhenIdle{10};

}  // namespace

nanoseconds SlotTransfer::undo_limit() const {
  return std::clamp<nanoseconds>(settings_.node_timeout / 2, seconds{1}, seconds{5});
}

bool SlotTransfer::is_acting_primary(MonoTime now) const {
  const WriteLease& lease = uses_.write_lease;
  return self().is_primary() && !uses_.quorum.is_cut_off() && now < lease.write_lease_end() &&
         lease.may_assign_slots(true, now);
}

NodeIndex SlotTransfer::find_unconfirmed_replica() const {
  const insync::Record* const record = uses_.records.is_synchronous() ? uses_.records.record() : nullptr;
  // Until it takes the slots, a target also waits for working replicas outside the in-sync set. The keys
  // could otherwise move from a shard with several copies to a primary that has the only one.
  const MigrationPhase phase = uses_.store.marks().phase;
  const bool is_importing = phase == MigrationPhase::kImporting || phase == MigrationPhase::kImported;
  NodeIndex found = kNoNode;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    const bool is_working = node.primary == kSelf && !node.has_failed();
    const bool may_be_promoted = record != nullptr && record->id.number > 0
                                     ? index != kSelf && record->find(node.id) != nullptr
                                     : is_working;
    const bool must_confirm = may_be_promoted || (is_importing && is_working);
    if (must_confirm && uses_.store.may_keep_marks(index) && !uses_.store.is_confirmed_by(index))
      found = index;
  });
  return found;
}

// Returns whether the migration state would survive a failover, because this primary and every replica that
// could be promoted have saved it. Without synchronous replication, a handover that can no longer be undone
// waits at most one node timeout for the replicas. A lagging replica could otherwise keep the slots
// unavailable indefinitely.
bool SlotTransfer::passes_barrier(MonoTime now) const {
  const MarkStore& store = uses_.store;
  if (!may_write_ || !is_acting_primary(now)) return false;
  if (store.marks().shard.is_none()) return true;
  if (!marks_offset_ || !outbox_.is_saved(marks_barrier_)) return false;
  // A successor must agree on the slots. This also keeps a target from aborting while its claim is undecided.
  if (!uses_.own_claim.is_recorded()) return false;
  if (uses_.records.is_synchronous())
    return uses_.in_sync.has_committed(*marks_offset_) && find_unconfirmed_replica().is_none();
  const bool must_continue = !may_undo_ && (store.is_handing_over() || !store.has_job());
  return (must_continue && now - changed_at_ > settings_.node_timeout) ||
         find_unconfirmed_replica().is_none();
}

std::string SlotTransfer::describe_wait() const {
  if (!outbox_.is_saved(marks_barrier_)) return "nodes.conf has not been saved";
  if (const NodeIndex replica = find_unconfirmed_replica(); !replica.is_none())
    return fmt::format("replica {} has not caught up", name_node(topology_.node(replica)));
  if (!uses_.own_claim.is_recorded()) return "the acceptors have not recorded this shard's slots";
  return "this primary cannot accept writes";
}

void SlotTransfer::update(const MigrationOwnerStatus& status, bool has_link, Now now) {
  MarkStore& store = uses_.store;
  if (std::exchange(was_primary_, self().is_primary()) != self().is_primary()) {
    may_undo_ = false;
    changed_at_ = now.mono;
    marks_offset_.reset();
    store.forget_confirmations();
  }
  if (!self().is_primary()) store.set_unclaimed(false);
  store.withhold_confirmation(status.is_saving_import);
  if (!is_acting_primary(now.mono)) {
    is_granted_ = false;
    store.renew_nonce();
  }
  may_write_ = status.may_write && self().is_primary() && !uses_.guard.refuses_replicas() &&
               !uses_.records.is_fenced();
  is_durable_ = false;
  if (!may_write_) return;
  if (!marks_offset_ && replicated_revision_ == store.revision()) marks_offset_ = status.end;
  if (!store.has_job() && !store.has_questions() && store.marks().shard.is_none()) return;
  is_durable_ = (store.has_job() || store.has_questions()) && passes_barrier(now.mono);

  switch (store.marks().phase) {
    case MigrationPhase::kGranted:
    case MigrationPhase::kReleased:
      if (may_undo_ && !has_link) return end("the link was closed", now);
      return continue_as_source(now);
    case MigrationPhase::kTaken: return continue_as_target(now);
    case MigrationPhase::kNone: break;
    default:
      if (!has_link) end("the primary that ran the job has restarted or was replaced", now);
      return;
  }
  // `leftovers` lists the slots in which earlier migrations may have left keys to delete. Remove the slots
  // that this shard owns or imports again, which `access_.to_delete` already excludes.
  update_access(now);
  if (access_.to_delete == store.marks().leftovers) return;
  MigrationMarks marks = store.marks();
  marks.leftovers = access_.to_delete;
  change(std::move(marks), now.mono);
}

void SlotTransfer::change(MigrationMarks marks, MonoTime now) {
  SKEIN_ASSERT(may_write_);
  uses_.store.set(std::move(marks));
  marks_barrier_ = outbox_.last_barrier();
  marks_offset_.reset();
  is_durable_ = false;
  changed_at_ = now;
}

void SlotTransfer::begin(const MigrationJob& job, MonoTime now) {
  MigrationMarks marks = uses_.store.marks();
  if (marks.shard.is_none()) marks.shard = NodeId::parse(random_.hex(NodeId::kSize)).value_or(NodeId{});
  marks.job = job.id;
  marks.phase = job.is_export ? MigrationPhase::kExporting : MigrationPhase::kImporting;
  marks.slots = job.slots;
  marks.other_shard = {};
  marks.peers = {job.is_export ? job.target : job.source};
  for (const NodeIndex replica : topology_.replicas_of(topology_.find(marks.peers.front())))
    marks.peers.push_back(topology_.node(replica).id);
  marks.leftovers = marks.leftovers - job.slots;
  change(std::move(marks), now);
}

void SlotTransfer::set_phase(MigrationPhase phase, const MigrationShardId& other_shard, MonoTime now) {
  MigrationMarks marks = uses_.store.marks();
  marks.phase = phase;
  marks.other_shard = other_shard;
  change(std::move(marks), now);
  may_undo_ = uses_.store.is_handing_over();
  is_granted_ = phase == MigrationPhase::kTaken && is_acting_primary(now);
  uses_.store.set_unclaimed(phase == MigrationPhase::kTaken);
  marks_barrier_ = outbox_.last_barrier();
}

void SlotTransfer::on_grant_sent(MonoTime now) {
  may_undo_ = false;
  asks_at_ = now + kOutcomeDelay;
}

SlotBitmap SlotTransfer::unowned_slots() const {
  return uses_.store.marks().slots - topology_.slots_of(kSelf);
}

// Once the other shard may have heard of the grant or the claim, only that shard's report, its removal or an
// operator ends the job (rules 5 and 8).
bool SlotTransfer::may_end() const {
  const MarkStore& store = uses_.store;
  if (!store.is_handing_over() || may_undo_ || store.operators_choice() || is_other_shard_gone()) return true;
  const MarkStore::Reports& reports = store.reports();
  if (store.marks().phase != MigrationPhase::kTaken) return reports.phase == MigrationPhase::kNone;
  return store.is_unclaimed() || reports.phase == MigrationPhase::kReleased ||
         reports.fresh_phase == MigrationPhase::kNone;
}

void SlotTransfer::end(std::string failure, Now now) {
  SKEIN_ASSERT(may_end());
  MigrationMarks marks = uses_.store.marks();
  marks.phase = MigrationPhase::kNone;
  marks.leftovers = marks.leftovers | unowned_slots();
  change(std::move(marks), now.mono);
  failure_ = std::move(failure);
  may_undo_ = is_granted_ = false;
}

bool SlotTransfer::is_other_shard_gone() const {
  const MarkStore& store = uses_.store;
  return std::ranges::all_of(store.find_peers(), [&](NodeIndex peer) {
    return store.reports().in_other_shards.contains(topology_.node(peer).id);
  });
}

void SlotTransfer::continue_as_source(Now now) {
  const MarkStore& store = uses_.store;
  if (may_undo_) return;
  const bool has_released = store.marks().phase == MigrationPhase::kReleased;
  // Give up the slots and their keys only when the target reports that it has taken the slots (rule 6).
  if (!has_released && store.reports().phase == MigrationPhase::kTaken) return release(now);
  if (has_released) uses_.owners.move_slots(store.marks().slots, kSelf, store.other_primary());
  // Wait until the target has ended the job, an operator has chosen the owner, or the target's shard is gone.
  // There is no timeout, because both shards could then serve the slots (rule 5).
  const bool is_over =
      store.reports().phase == MigrationPhase::kNone || store.operators_choice() || is_other_shard_gone();
  if (!is_over) return;
  const NodeIndex owner = topology_.owner(first_slot(store.marks().slots));
  end(has_released || owner != kSelf ? "" : "the target did not take the slots", now);
  if (self().slot_count > 0 || is_draining_ || !settings_.allow_replica_migration || owner.is_none()) return;
  uses_.roles.log_new_primary(owner);
  uses_.roles.become_replica_of(owner, Successor::kStranger, now.mono);
}

void SlotTransfer::release(Now now) {
  SKEIN_ASSERT(!may_undo_ && uses_.store.reports().phase == MigrationPhase::kTaken);  // Rule 6.
  MigrationMarks marks = uses_.store.marks();
  const NodeId taker = uses_.store.reports().sender;
  std::erase(marks.peers, taker);
  marks.peers.insert(marks.peers.begin(), taker);
  marks.phase = MigrationPhase::kReleased;
  marks.leftovers = marks.leftovers | marks.slots;
  change(std::move(marks), now.mono);
  uses_.owners.move_slots(uses_.store.marks().slots, kSelf, uses_.store.other_primary());
  SKEIN_ASSERT(unowned_slots() == uses_.store.marks().slots);  // Rule 7.
  marks_barrier_ = outbox_.last_barrier();
}

void SlotTransfer::continue_as_target(Now now) {
  const MarkStore& store = uses_.store;
  const MarkStore::Reports& reports = store.reports();
  // Abort if this node restarted before it claimed the slots, because it may have lost imported keys.
  // Aborting is safe: no client has used this copy, and the source still has all keys.
  if (store.is_unclaimed() && !may_undo_) return end("this node restarted during the handover", now);
  if (may_undo_ && (!is_granted_ || (!is_durable_ && now.mono - changed_at_ > undo_limit())))
    return end(describe_wait(), now);
  // Do not claim the slots until this node and its replicas have saved the migration state (rule 3).
  if (!is_durable_) return;

  // Let the source's latest answer decide whether the slots are still granted. While this node was
  // unreachable, a promoted replica may have aborted the migration.
  if (reports.fresh_phase)
    is_granted_ =
        reports.fresh_phase == MigrationPhase::kGranted || reports.fresh_phase == MigrationPhase::kReleased;
  const auto& choice = store.operators_choice();
  const bool is_gone = is_other_shard_gone();
  SlotBitmap missing = unowned_slots();
  const bool is_over = choice || is_gone || reports.fresh_phase == MigrationPhase::kNone ||
                       (missing.empty() && reports.phase == MigrationPhase::kReleased);
  if (!(choice ? choice == self().id : is_granted_)) {
    unowned_slots().for_each([&](Slot slot) {
      if (!is_over || !topology_.owner(slot).is_none()) missing.reset(slot);
    });
  }
  // Claim the migrated slots that this node does not own, including any that a failover in the source's shard
  // has taken back (rule 9).
  if (!missing.empty() && !claim(missing, now)) return;
  // Keep the migration open until the source has released the slots (rule 8).
  if (!is_over) return;
  const bool has_slots = unowned_slots() != store.marks().slots;
  // Before finishing, raise this node's config epoch above the source's, so that a delayed packet from the
  // source cannot take the slots back (rule 10).
  if (has_slots && self().config_epoch <= reports.epoch && !claim({}, now)) return;
  end(has_slots ? "" : "the source kept the slots", now);
}

// Takes the slots under a new config epoch and announces them. Returns false, and takes nothing, if more
// nodes must learn the current epoch first. It also returns false if it has left the claim to a shard record.
bool SlotTransfer::claim(const SlotBitmap& slots, Now now) {
  SKEIN_ASSERT(is_durable_ && uses_.store.marks().phase == MigrationPhase::kTaken);  // Rule 3.
  if (!uses_.epochs.prepare_unvoted_epoch()) return false;
  may_undo_ = false;
  uses_.store.set_unclaimed(false);
  uses_.epochs.take_unvoted_epoch();
  slots.for_each([&](Slot slot) { uses_.owners.move_migrated_slot(slot, kSelf); });
  if (uses_.own_claim.needs_record()) return false;
  // This node has the slots, under the highest epoch that it knows (rules 9 and 10). The epoch that the
  // source has reported cannot be asserted on, because it may be forged.
  SKEIN_ASSERT((slots & unowned_slots()).empty() && self().config_epoch == voter_.current_epoch);
  if (!slots.empty()) claim_barrier_ = outbox_.last_barrier();
  uses_.heartbeats.broadcast_pong(now);
  return true;
}

void SlotTransfer::replicate_marks(std::vector<MigrationStep>& steps, MonoTime now) {
  MarkStore& store = uses_.store;
  const bool is_new = replicated_revision_ != store.revision();
  const bool is_active = store.has_job() || store.has_questions();
  if (!is_new) {
    if (now - replicated_at_ < (is_active ? kRepeatDuringJob : kRepeatWhenIdle)) return;
    replicated_at_ = now;
    const auto differs = [&](NodeIndex replica) {
      return !topology_.node(replica).has_failed() && store.may_keep_marks(replica) &&
             store.has_other_marks(replica);
    };
    if (std::ranges::none_of(topology_.replicas_of(kSelf), differs)) return;
  }
  // If the migration state is empty, discard the replicas' earlier reports. Replicas do not report an empty
  // state, so the old reports would never be replaced.
  if (store.marks().shard.is_none()) store.forget_confirmations();
  steps.push_back({.kind = MigrationStep::Kind::kReplicateMarks, .text = encode(store.marks())});
  replicated_revision_ = store.revision();
  replicated_at_ = now;
}

void SlotTransfer::send_to(NodeIndex index, MessageType type, Now now) {
  if (!index.is_none() && links(index).can_send()) uses_.heartbeats.send_gossip(type, index, {}, now);
}

void SlotTransfer::publish(std::vector<MigrationStep>& steps, Now now) {
  MarkStore& store = uses_.store;
  update_access(now);
  if (self().is_replica() && std::exchange(replicated_revision_, store.revision()) != store.revision())
    send_to(self().primary, MessageType::kPong, now);
  if (may_write_ && self().is_primary()) replicate_marks(steps, now.mono);
  if (!store.has_job() && !store.has_questions()) return;

  // Report a migration phase to the other shard only after this node and its replicas have saved it (rules 2,
  // 3, 4 and 7).
  const MigrationPhase phase = store.marks().phase;
  const bool is_unclaimed = phase == MigrationPhase::kTaken && !unowned_slots().empty();
  const bool is_announced = is_durable_ && !may_undo_ && !is_unclaimed;
  SKEIN_ASSERT(!is_announced || store.marks().shard.is_none() || outbox_.is_saved(marks_barrier_));
  const bool waits_for_target =
      phase == MigrationPhase::kGranted && now.mono < asks_at_ && unowned_slots().empty();
  const bool asks = self().is_primary() && store.is_handing_over() && !may_undo_ && !waits_for_target;
  const bool has_news = store.announce(is_announced ? std::optional(phase) : std::nullopt, asks);
  const bool is_due = now.mono >= pings_at_;
  if (is_due) pings_at_ = now.mono + kClusterTick;
  // Repeat a ping only if the previous one was answered, so that pings do not pile up for an unresponsive
  // node.
  const auto may_repeat = [&](NodeIndex to) {
    return is_due && !to.is_none() && !health_.at(to).ping_pending();
  };
  for (const NodeIndex peer : asks ? store.find_peers() : std::vector<NodeIndex>{}) {
    if (has_news || may_repeat(peer)) send_to(peer, MessageType::kPing, now);
  }
  for (const NodeIndex asker : store.take_unanswered(now.mono)) send_to(asker, MessageType::kPong, now);
  if (!is_due || !self().is_primary() || is_durable_) return;
  if (const NodeIndex replica = find_unconfirmed_replica(); may_repeat(replica))
    send_to(replica, MessageType::kPing, now);
}

SlotBitmap SlotTransfer::without_returned_slots(SlotBitmap slots) const {
  const NodeIndex primary = self().is_primary() ? kSelf : self().primary;
  for (const OpenSlot& open : topology_.importing()) slots.reset(open.slot);
  return primary.is_none() ? slots : slots - topology_.slots_of(primary);
}

bool SlotTransfer::is_handover_overdue(MonoTime now) const {
  return self().is_primary() && uses_.store.is_handing_over() && now - changed_at_ > settings_.node_timeout;
}

void SlotTransfer::update_access(Now now) {
  MarkStore& store = uses_.store;
  const MigrationMarks& marks = store.marks();
  if (marks.shard.is_none() && access_.revision == 0) return;
  const bool is_overdue = is_handover_overdue(now.mono);
  const bool is_claim_saved = outbox_.is_saved(claim_barrier_);
  const std::array<std::uint64_t, 3> inputs{store.revision(), topology_.revision(),
                                            (is_overdue ? 1U : 0U) | (is_claim_saved ? 2U : 0U)};
  if (std::exchange(access_inputs_, inputs) == inputs) return;

  store.set_overdue(is_overdue);
  SlotAccess next{.hidden = without_returned_slots(store.has_job() ? marks.leftovers | marks.slots
                                                                   : marks.leftovers),
                  .to_delete = self().is_primary() ? without_returned_slots(marks.leftovers) : SlotBitmap{},
                  .blocked = {},
                  .is_overdue = is_overdue,
                  .revision = access_.revision + 1};
  if (self().is_primary() && !is_claim_saved) {
    next.blocked = marks.slots;
  } else if (self().is_primary() && store.is_handing_over()) {
    next.blocked = marks.phase == MigrationPhase::kTaken ? unowned_slots() : marks.slots - unowned_slots();
  }
  access_ = next;
}

}  // namespace skein::member
