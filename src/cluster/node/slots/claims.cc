#include <fmt/format.h>

#include "failure/lost_data/caution_state.h"
#include "failure/takeover_state.h"
#include "failure/write_lease.h"
#include "heartbeats.h"
#include "slots/claims.h"
#include "slots/epochs.h"
#include "slots/owners.h"
#include "slots/roles.h"
#include "slots/slot_moves.h"

namespace skein::member {

// A claim with a new epoch is the whole of it. What the sender owned before and does not name
// was lost while this node did not listen; left as it is it would count with the new epoch,
// and its true owner's claim would look old for ever.
void Claims::drop_old_claim(const Arrival& arrival) {
  const Node& sender = topology_.node(arrival.sender);
  const Epoch epoch = arrival.packet.config_epoch;
  if (!sender.is_primary() || epoch <= links(arrival.sender).told_epoch || epoch < sender.config_epoch)
    return;
  if (was_just_assigned(arrival.sender, arrival.now.mono)) return;
  links(arrival.sender).told_epoch = epoch;
  drop_unnamed(arrival.sender, arrival.packet.slots);
}

// The operator's word is faster than packets: a claim may be older than it.
bool Claims::was_just_assigned(NodeIndex owner, MonoTime now) const {
  const MonoTime assigned = links(owner).assigned;
  return assigned != MonoTime{} && now - assigned < settings_.node_timeout;
}

void Claims::drop_unnamed(NodeIndex owner, std::string_view slots) {
  if (topology_.node(owner).slot_count == 0) return;
  const SlotBitmap claimed = SlotBitmap::from_wire(slots);
  topology_.slots_of(owner).for_each([&](Slot slot) {
    if (!claimed.has(slot) && topology_.importing_from(slot).is_none()) uses_.owners.move_slot(slot, kNoNode);
  });
}

// Compares the slots a header claims with the map: takes what is newer, and tells the sender
// when it is the one behind.
void Claims::learn_claim(const Arrival& arrival, NodeIndex former) {
  drop_old_claim(arrival);
  const Packet& packet = arrival.packet;
  auto& link = links(arrival.sender);
  if (link.claim_stamp == claim_stamp() && link.claim_epoch == packet.config_epoch &&
      link.claim.equals(packet.slots)) {
    return;
  }
  const std::uint64_t stamp = claim_stamp();
  if (topology_.node(arrival.sender).is_primary()) {
    uses_.moves.settle_moves(arrival);
    take_claim({arrival.sender, packet.config_epoch, former, arrival.now, stamp}, packet.slots);
  }

  const NodeIndex newer = find_newer_owner(arrival);
  auto& judged = links(arrival.sender);
  if (!newer.is_none()) {
    log(EventLevel::kVerbose,
        fmt::format("Node {} has old slots configuration, sending an UPDATE message about {}",
                    packet.sender.view(), topology_.node(newer).id.view()));
    uses_.heartbeats.send_update(arrival.sender, newer, arrival.now.mono);
    judged.claim_stamp = 0;  // told again until it has understood
    return;
  }
  if (judged.claim_epoch != packet.config_epoch || !judged.claim.equals(packet.slots)) {
    judged.claim = SlotRuns(packet.slots);
    judged.claim_epoch = packet.config_epoch;
    judged.claim_since = arrival.now.mono;
  }
  // The changes that the claim has made may let it take more: a mark is gone.
  judged.claim_stamp = stamp;
}

// Packets of one node arrive on two links and can overtake each other. If the late one were believed, the new
// primary's slots would have no owner, and the cluster would be down until its next heartbeat.
bool Claims::predates_promotion(const Arrival& arrival) const {
  const Packet& packet = arrival.packet;
  const Node& sender = topology_.node(arrival.sender);
  if (packet.replica_of.is_none() || !sender.is_voter()) return false;
  const NodeIndex former = topology_.find(packet.replica_of);
  return !former.is_none() && !topology_.node(former).is_voter() &&
         packet.config_epoch < sender.config_epoch &&
         arrival.now.mono - health_.at(arrival.sender).follows_since < settings_.node_timeout;
}

// The old primary can be heard before the new one, above all if that one has just started and lacks links. A
// replica's header has the epoch and the slots of its primary, so it says as much as an UPDATE would.
void Claims::learn_role_swap(const Arrival& arrival) {
  const Packet& packet = arrival.packet;
  const Node& sender = topology_.node(arrival.sender);
  if (packet.replica_of.is_none() || !sender.is_voter() || packet.config_epoch <= sender.config_epoch) return;
  const NodeIndex successor = topology_.find(packet.replica_of);
  if (!successor.is_none() && topology_.node(successor).primary == arrival.sender)
    on_update(arrival, {packet.replica_of, packet.config_epoch, packet.slots});
}

void Claims::on_update(const Arrival& arrival, const UpdateBody& body) {
  const NodeIndex about = topology_.find(body.node);
  if (about.is_none() || about == kSelf || health(about).hearsay) return;
  if (uses_.moves.is_about_predecessor(about, body.config_epoch))
    return uses_.moves.claim_arrived(uses_.moves.lost_to_predecessor(arrival, body), arrival.now);
  const Node& known = topology_.node(about);
  if (known.config_epoch > body.config_epoch) return;
  if (known.config_epoch == body.config_epoch) {
    // The UPDATE has nothing new, but for the last slots of a primary that died before it could tell of them.
    if (!arrival.packet.marked || !known.is_primary() || !known.has_failed()) return;
    const bool is_own = self().is_replica() && self().primary == about;
    SlotBitmap slots = SlotBitmap::from_wire(body.slots);
    // The voter may not have heard yet what our primary gave away at last.
    if (is_own) uses_.moves.given_slots().for_each([&](Slot slot) { slots.reset(slot); });
    take_claim({about, body.config_epoch, kNoNode, arrival.now}, slots.wire());
    if (is_own) uses_.moves.take_arrived_slots(body.slots);
    return;
  }
  const NodeIndex former = known.primary;
  uses_.roles.set_primary(about);
  // Older slots would count with the new epoch, and this node's UPDATE take them from their true owner.
  if (!was_just_assigned(about, arrival.now.mono)) drop_unnamed(about, body.slots);
  uses_.epochs.assign_epoch(about, body.config_epoch);
  take_claim({about, body.config_epoch, former, arrival.now}, body.slots);
  note_heir(former, about, arrival.now.mono);
}

NodeIndex Claims::find_newer_owner(const Arrival& arrival) const {
  const NodeIndex own_primary = topology_.node(arrival.sender).primary;
  const SlotRuns claimed(arrival.packet.slots);
  NodeIndex owner = kNoNode;
  for (const auto& [first, last] : claimed.ranges()) {
    for (Slot slot = first; slot <= last; ++slot.value) {
      if (topology_.owner(slot) == owner) continue;
      owner = topology_.owner(slot);
      if (owner.is_none() || owner == arrival.sender || owner == own_primary) continue;
      if (topology_.node(owner).config_epoch > arrival.packet.config_epoch) return owner;
    }
  }
  return kNoNode;
}

void Claims::take_claim(const Claim& claim, std::string_view slots) {
  const NodeIndex own_primary = self().is_primary() ? kSelf : self().primary;
  std::vector<Slot> lost_with_keys;
  std::vector<Slot> open_with_keys;
  std::vector<Slot> arrived;
  std::size_t claimed = 0;
  std::size_t taken_from_us = 0;
  SlotBitmap::from_wire(slots).for_each([&](Slot slot) {
    ++claimed;
    const NodeIndex owner = topology_.owner(slot);
    if (owner == claim.claimant) return;
    if (uses_.moves.has_arrived_before(claim, slot)) return arrived.push_back(slot);
    if (!is_newer(claim, slot)) return;
    if (owner == kSelf && keys_.keys_in(slot) > 0) {
      const bool is_open =
          topology_.migrating_to(slot) == claim.claimant || uses_.owners.is_from_former_owner(claim, slot);
      (is_open ? open_with_keys : lost_with_keys).push_back(slot);
    }
    if (owner == kSelf && claim.epoch < self().config_epoch) {
      uses_.moves.note_left(slot, claim);
    }
    if (!owner.is_none() && owner == own_primary) ++taken_from_us;
    uses_.moves.note_claimed(slot, claim.claimant);
    uses_.owners.move_slot(slot, claim.claimant);
  });
  uses_.moves.claim_arrived(arrived, claim.now);
  const bool lost_some = taken_from_us > 0;
  const bool is_heir = !claim.former.is_none() && claim.former == own_primary && claimed > 0;
  if (lost_some && is_heir) {
    uses_.roles.remember_heir(claim.claimant);
    if (own_primary == kSelf && claim.now.mono >= uses_.write_lease.write_lease_end()) leave_all_to_heir();
  }
  if (lost_some && topology_.node(own_primary).slot_count == 0) {
    if (follow_winner(claim.claimant, claimed == taken_from_us, claim.now.mono)) return;
  }
  uses_.moves.keep_keys(open_with_keys, claim.claimant);
  if (!follow_above(claim, is_heir) && !lost_with_keys.empty())
    outbox_.push(SlotsLost{std::move(lost_with_keys)});
}

// The shard's last slot was lost. `took_ours_alone`: the winner's claim names no others.
bool Claims::follow_winner(NodeIndex winner, bool took_ours_alone, MonoTime now) {
  const NodeIndex heir = uses_.roles.find_heir();
  const NodeIndex next = heir.is_none() ? winner : heir;
  if (self().is_primary() && uses_.takeover.is_handing_over()) {
    uses_.takeover.on_all_slots_lost_to(next);
    return true;
  }
  if (!settings_.allow_replica_migration && heir.is_none() && !took_ours_alone) return false;
  log(EventLevel::kWarning,
      fmt::format("Configuration change detected. Reconfiguring myself as a replica of {}",
                  topology_.node(next).id.view()));
  if (self().is_primary()) announce_winner(next, now);
  uses_.roles.become_replica_of(next, heir.is_none() ? Successor::kStranger : Successor::kHeir, now);
  return true;
}

// A member that hears this node as a replica before it hears the winner has slots without an owner, and calls
// the cluster down. A Skein that wins tells everybody before anybody can answer; redis-server may be later.
// Sent while this node is a primary: redis-server would take a replica's header for the old owner's epoch.
void Claims::announce_winner(NodeIndex winner, MonoTime now) {
  each_other([&](NodeIndex index) {
    const bool among_skeins = health(winner).marks_packets && health(index).marks_packets;
    if (index != winner && !among_skeins && !topology_.node(index).in_handshake())
      uses_.heartbeats.send_update(index, winner, now);
  });
}

// The primary of this replica has become a replica itself. `is_heir`: the claimant was its replica until now.
bool Claims::follow_above(const Claim& claim, bool is_heir) {
  const NodeIndex primary = self().is_replica() ? self().primary : kNoNode;
  const NodeIndex above = primary.is_none() ? kNoNode : topology_.node(primary).primary;
  if (above.is_none() || above == kSelf || !topology_.node(primary).is_replica()) return false;
  log(EventLevel::kNotice, fmt::format("I'm a sub-replica! Reconfiguring myself from {} to {}",
                                       topology_.node(primary).id.view(), topology_.node(above).id.view()));
  const bool has_place = (is_heir && claim.claimant == above) || uses_.roles.find_heir() == above;
  uses_.roles.become_replica_of(above, has_place ? Successor::kHeir : Successor::kStranger, claim.now.mono);
  return true;
}

bool Claims::is_newer(const Claim& claim, Slot slot) const {
  const NodeIndex owner = topology_.owner(slot);
  // An importing slot changes hands by the operator's word alone, but for the source's heir.
  const NodeIndex source = topology_.importing_from(slot);
  if (!source.is_none() && source != claim.claimant) return false;
  if (owner.is_none() || topology_.node(owner).config_epoch < claim.epoch) return true;
  if (owner != kSelf) return (self().is_primary() || owner != self().primary) && is_disowned(claim, slot);
  // Our replica, elected in the very epoch we had given ourselves unheard: the votes count for more. Of
  // an epoch of ours that was voted for, a late packet from before must not have it so.
  const bool is_elected = claim.former == kSelf && uses_.epochs.unheard_epoch() == claim.epoch &&
                          self().config_epoch == claim.epoch;
  return is_elected || uses_.moves.is_delivered(claim, slot);
}

// Out of touch, this node was replaced. What its heir does not name it was given, or had given away, at the
// very end: alone with that it would stay a primary beside its heir, and bury what clients have written
// there.
void Claims::leave_all_to_heir() { uses_.owners.move_all_slots(kSelf, kNoNode); }

// The slot's owner, which is up, has not claimed it for a node timeout, nor has the map changed since it last
// said so: an operator has taken the slot away there (DELSLOTS), and given it to one with a lower epoch
// perhaps. Only those who look on learn it in this way. What others say of an owner may be ahead of its own
// headers, and must not be undone.
bool Claims::is_disowned(const Claim& claim, Slot slot) const {
  const NodeIndex owner = topology_.owner(slot);
  const NodeLinks& told = links(owner);
  if (told.claim_stamp == 0 || told.claim_stamp != claim.stamp) return false;
  if (told.claim_epoch != topology_.node(owner).config_epoch || topology_.node(owner).is_suspected())
    return false;
  const bool is_new =
      told.claim_since != MonoTime{} && claim.now.mono - told.claim_since < settings_.node_timeout;
  return !is_new && !was_just_assigned(owner, claim.now.mono) && !told.claim.has(slot);
}

// `heir` followed `former` and has just shown itself a primary: in its place, if that one has
// failed or has no slots any more, and the heir's claim is the newer one.
void Claims::note_heir(NodeIndex former, NodeIndex heir, MonoTime now) {
  if (former.is_none() || !topology_.contains(former) || !topology_.node(heir).is_primary()) return;
  const Node& before = topology_.node(former);
  if (before.config_epoch >= topology_.node(heir).config_epoch) return;
  // Without slots to lose nothing else tells this node so.
  if (former == kSelf && uses_.moves.has_only_arriving_slots() && may_have_been_replaced(now)) {
    log(EventLevel::kWarning,
        fmt::format("Configuration change detected. Reconfiguring myself as a replica of {}",
                    topology_.node(heir).id.view()));
    return uses_.roles.become_replica_of(heir, Successor::kHeir, now);
  }
  if (before.has_failed() || before.slot_count == 0) uses_.moves.redirect_open_slots(former, heir);
}

// A replica that an operator made a primary of its own (CLUSTER RESET) is no successor: it was not
// out of touch that this node found it so.
bool Claims::may_have_been_replaced(MonoTime now) const {
  const auto is_recent = [&](MonoTime at) {
    return at != MonoTime{} && now - at <= 4 * settings_.node_timeout;
  };
  return uses_.caution_state.is_holding_back() || is_recent(shared_.restarted) ||
         is_recent(shared_.stood_still_at) || is_recent(shared_.minority_at);
}

}  // namespace skein::member
