#include <algorithm>

#include <fmt/format.h>

#include <utility>

#include <skein/base/assert.h>
#include <skein/cluster/topology/slot_ranges.h>

#include "elections/elections.h"
#include "elections/roles.h"
#include "failover/promotion.h"
#include "links/heartbeats.h"
#include "slots/owners.h"
#include "slots/slot_moves.h"
#include "state/epochs.h"
#include "state/manual_failover_state.h"
#include "state/mark_store.h"
#include "state_tracker.h"
#include "sync_source.h"

namespace skein::member {

void Promotion::on_vote(const Arrival& arrival) {
  if (const auto won = uses_.elections.count_vote(arrival)) replace_primary(won, arrival.now);
}

// Takes over the primary's role and slots. Packets that announce this are held until nodes.conf is saved.
void Promotion::replace_primary(std::optional<Epoch> epoch, Now now) {
  SKEIN_ASSERT(!epoch || uses_.elections.may_win(now.mono));
  SKEIN_ASSERT(uses_.records.mode() != FailoverMode::kRecord ||
               (!epoch && uses_.records.leads()));  // Rule 13.
  const SlotBitmap slots = uses_.records.mode() == FailoverMode::kRecord ? uses_.own_claim.inherited_slots()
                                                                         : topology_.slots_of(self().primary);
  const bool holds_data_of_others = data_age_.at(now.mono) == milliseconds::max();
  const std::vector<ShownSlot> shown = uses_.moves.take_shown_slots();
  const StreamedMoves streamed = uses_.moves.take_told_slots();
  uses_.mf_state.end_failover();
  uses_.elections.end_election();
  uses_.roles.replace_own_primary();
  edit<PromotionFacts>({}).promoted = now.mono;
  if (epoch) {
    log(EventLevel::kWarning, fmt::format("configEpoch set to {} after successful failover", epoch->value));
    uses_.epochs.take_won_epoch(*epoch);
    // A majority has just elected this node, so it skips the rejoin delay that follows a minority partition.
    uses_.service.forget_minority();
    // The old primary may have begun a series that no other node knows. It must not replace this node later.
    if (!settings_.requires_sync() && !uses_.records.is_synchronous() && uses_.records.newest() != nullptr)
      uses_.records.begin_series(false);
  }
  uses_.owners.take_slots(slots);
  streamed.arrived().for_each([&](Slot slot) {
    if (is_given_up(slot)) uses_.owners.move_slot(slot, kSelf);
  });
  give_up_released_slots();
  // The record can hold an imported slot of which the source has not heard yet.
  for (const ShownSlot& open : shown) {
    if (uses_.records.mode() == FailoverMode::kRecord && open.arrives && slots.has(open.slot))
      uses_.owners.note_taken(open.slot, open.other);
  }
  uses_.moves.open_inherited_slots(shown);
  drop_keys_of_others(streamed, holds_data_of_others);
  save_first();
  uses_.service.refresh_state(now.mono);
  uses_.heartbeats.broadcast_pong(now);
}

void Promotion::give_up_released_slots() {
  if (uses_.marks.marks().phase == MigrationPhase::kReleased)
    uses_.owners.move_slots(uses_.marks.marks().slots, kSelf, uses_.marks.other_primary());
}

void Promotion::follow_record(Now now) {
  if (!uses_.records.leads()) return;
  const auto& claim = uses_.records.record()->claim;
  if (!uses_.own_claim.is_in_effect()) {
    if (claim) self().is_primary() ? renew_claim(claim->epoch, now) : promote_by_record(claim->epoch, now);
    if (self().is_primary()) uses_.own_claim.begin_term();
    return;
  }
  const auto recorded = uses_.own_claim.take_recorded();
  const Epoch epoch = claim ? claim->epoch : recorded ? recorded->epoch : Epoch{};
  // Rules 15 and 16: the record holds the epoch and the slots that this node takes.
  SKEIN_ASSERT(!claim || !recorded ||
               (recorded->epoch == claim->epoch && (recorded->slots - claim->slots).empty()));
  const std::uint64_t before = claim_stamp();
  if (epoch > self().config_epoch) uses_.epochs.take_recorded_epoch(epoch);
  if (recorded)
    uses_.owners.take_slots(recorded->slots,
                            uses_.marks.is_handing_over() ? "kMigrated" : "kAssignedByOperator");
  if (claim_stamp() != before) uses_.heartbeats.broadcast_pong(now);
}

void Promotion::promote_by_record(Epoch epoch, Now now) {
  if (!uses_.records.may_claim_slots() || uses_.own_claim.is_outranked(epoch)) return;
  if (uses_.own_claim.inherited_slots().empty() && !uses_.moves.has_arriving_slots_shown()) return;
  log(EventLevel::kWarning,
      fmt::format(
          "Failover won: the acceptors have chosen this node as the shard's primary, with configEpoch {}",
          epoch.value));
  uses_.epochs.take_recorded_epoch(epoch);
  replace_primary(std::nullopt, now);
}

// Starts a new term on a node that is a primary already, for example after a restart. Another primary may
// have changed the shard's slots in between.
void Promotion::renew_claim(Epoch epoch, Now now) {
  const SlotBitmap slots = uses_.own_claim.inherited_slots();
  std::vector<Slot> lost;
  (topology_.slots_of(kSelf) - slots).for_each([&](Slot slot) {
    const NodeIndex target = topology_.migrating_to(slot);
    uses_.owners.move_slot(slot, target);
    if (keys_.keys_in(slot) == 0 || uses_.marks.is_handing_over(slot)) return;
    target.is_none() ? lost.push_back(slot) : uses_.moves.keep_keys({&slot, 1}, target);
  });
  if (!lost.empty()) outbox_.push(SlotsLost{std::move(lost), /*was_serving=*/true});
  if (epoch > self().config_epoch) uses_.epochs.take_recorded_epoch(epoch);
  uses_.owners.take_slots(slots);
  give_up_released_slots();
  uses_.heartbeats.broadcast_pong(now);
}

// Returns whether the slot has no owner, or its recorded owner is another node that no longer claims it.
bool Promotion::is_given_up(Slot slot) const {
  const NodeIndex owner = topology_.owner(slot);
  if (owner.is_none() || owner == kSelf) return owner.is_none();
  return links(owner).has_given_up(slot, topology_.node(owner).config_epoch);
}

// Deletes keys in slots that other primaries serve. Otherwise those slots would be marked as importing, and
// `redis-cli --cluster fix` would bring stale values back. Such keys are left over from a slot migration.
// They can also come from this node's previous shard, if an operator promoted this node before it had synced.
void Promotion::drop_keys_of_others(const StreamedMoves& streamed, bool holds_data_of_others) {
  std::vector<Slot> others;
  const auto drop_unless_ours = [&](Slot slot) {
    if (topology_.owner(slot) != kSelf && topology_.importing_from(slot).is_none() &&
        !uses_.marks.is_handing_over(slot))
      others.push_back(slot);
  };
  if (holds_data_of_others) {
    for (std::uint16_t i = 0; i < kSlotCount; ++i) {
      if (keys_.keys_in(Slot{i}) > 0) drop_unless_ours(Slot{i});
    }
  } else {
    // Also delete the keys of slots that have left this shard, but only if the old primary ran Skein. Another
    // server could have been importing such a slot again without telling this replica.
    const NodeIndex former = topology_.find(shared_.replaced->id);
    const SlotBitmap departed = announced(former).is_skein() ? uses_.owners.departed_slots() : SlotBitmap{};
    (streamed.spare() | departed).for_each([&](Slot slot) {
      if (!is_given_up(slot)) drop_unless_ours(slot);
    });
  }
  if (others.empty()) return;
  // Stop replicating first: the stream could bring more such keys, and only a primary propagates deletions to
  // its AOF and replicas.
  uses_.following.refresh_replication();
  // Only an atomic migration proves that the owner has the keys. The old primary may have given a slot away
  // after it had lost them.
  const SlotBitmap migrated = streamed.spare() | uses_.marks.marks().leftovers;
  const bool needs_copy =
      std::ranges::any_of(others, [&](Slot slot) { return !migrated.has(slot) && keys_.keys_in(slot) > 0; });
  outbox_.push_in_turn(SlotsLost{std::move(others), needs_copy});
}

}  // namespace skein::member
