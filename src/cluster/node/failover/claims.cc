#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/cluster/topology/slot_ranges.h>

#include "claims.h"
#include "elections/roles.h"
#include "links/heartbeats.h"
#include "restart_guard/restart_guard.h"
#include "slots/owners.h"
#include "slots/slot_moves.h"
#include "state/epochs.h"
#include "state/guard_state.h"
#include "state/manual_failover_state.h"
#include "state/mark_store.h"
#include "write_lease.h"

namespace skein::member {

bool Claims::on_heartbeat(const Arrival& arrival) {
  if (predates_promotion(arrival)) return false;
  resume_forgotten_role(arrival);
  learn_role_swap(arrival);
  const NodeIndex former = topology_.node(arrival.sender).primary;
  uses_.epochs.learn_config_epoch(arrival);
  uses_.roles.learn_role(arrival);
  learn_claim(arrival, former);
  note_successor(former, arrival.sender, arrival.now.mono);
  retake_returned_slots(arrival);
  return true;
}

// SETSLOT NODE has given this node a slot, but the source has won it back with a higher epoch before it got
// the same command. Once the source has given the slot up too, no node would claim it.
void Claims::retake_returned_slots(const Arrival& arrival) {
  if (uses_.owners.returned_slots().empty() || !uses_.epochs.is_new_epoch_safe()) return;
  // A source that has given away its last slot becomes this node's replica.
  if (!arrival.packet.replica_of.is_none() && arrival.packet.replica_of != self().id) return;
  const SlotBitmap claimed = SlotBitmap::from_wire(arrival.packet.slots);
  std::vector<Slot> slots = uses_.owners.returned_slots();
  std::erase_if(slots, [&](Slot slot) {
    const NodeIndex owner = topology_.owner(slot);
    return topology_.importing_from(slot) != arrival.sender || claimed.has(slot) ||
           (!owner.is_none() && owner != arrival.sender);
  });
  if (slots.empty()) return;
  (void)uses_.epochs.take_new_epoch();
  for (const Slot slot : slots) uses_.owners.note_taken(slot, arrival.packet.sender);
  uses_.moves.claim_arrived(slots, arrival.now);
}

// When a primary announces a new config epoch, this unassigns the slots that it no longer claims. It lost
// them without this node noticing. If they stayed, they would get the new epoch, and their real owner's claim
// would look stale forever.
void Claims::drop_old_claim(const Arrival& arrival) {
  const Node& sender = topology_.node(arrival.sender);
  const Epoch epoch = arrival.packet.config_epoch;
  if (!sender.is_primary() || epoch <= links(arrival.sender).told_epoch || epoch < sender.config_epoch)
    return;
  if (was_just_assigned(arrival.sender, arrival.now.mono)) return;
  links(arrival.sender).told_epoch = epoch;
  drop_unclaimed(arrival.sender, arrival.packet.slots);
}

// Returns whether CLUSTER SETSLOT recently gave `owner` a slot. Its packets may then predate that command.
bool Claims::was_just_assigned(NodeIndex owner, MonoTime now) const {
  const MonoTime assigned = links(owner).assigned;
  return assigned != MonoTime{} && now - assigned < settings_.node_timeout;
}

void Claims::drop_unclaimed(NodeIndex owner, std::string_view slots) {
  if (topology_.node(owner).slot_count == 0) return;
  const SlotBitmap claimed = SlotBitmap::from_wire(slots);
  topology_.slots_of(owner).for_each([&](Slot slot) {
    if (!claimed.has(slot) && topology_.importing_from(slot).is_none()) uses_.owners.move_slot(slot, kNoNode);
  });
}

// Compares the slots claimed in a header with the slot map. Applies a newer claim, and answers a stale one
// with an UPDATE.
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
  auto& cached = links(arrival.sender);
  if (!newer.is_none()) {
    log(EventLevel::kVerbose,
        fmt::format("Node {} has old slots configuration, sending an UPDATE message about {}",
                    packet.sender.view(), topology_.node(newer).id.view()));
    uses_.heartbeats.send_update(arrival.sender, newer, arrival.now.mono);
    // Do not cache a stale claim, so that the UPDATE is repeated until the sender corrects it.
    cached.claim_stamp = 0;
    if (newer == kSelf && packet.replica_of.is_none()) cached.outranked_at = arrival.now.mono;
    return;
  }
  if (cached.claim_epoch != packet.config_epoch || !cached.claim.equals(packet.slots)) {
    cached.claim = SlotRuns(packet.slots);
    cached.claim_epoch = packet.config_epoch;
    cached.claim_since = arrival.now.mono;
  }
  // Store the stamp from before the claim was applied, so that a claim that changed anything is evaluated
  // again. It may win more slots once an importing state has been cleared.
  cached.claim_stamp = stamp;
}

// Packets of one node arrive on two links and can overtake each other. If the late one were believed, the new
// primary's slots would have no owner, and the cluster would be down until its next heartbeat.
bool Claims::predates_promotion(const Arrival& arrival) const {
  const Packet& packet = arrival.packet;
  const Node& sender = topology_.node(arrival.sender);
  if (packet.replica_of.is_none() || !sender.is_voter()) return false;
  // A node's current epoch never falls, so this recognizes a packet that was delayed for any length of time.
  if (packet.current_epoch < sender.config_epoch) return true;
  const NodeIndex former = topology_.find(packet.replica_of);
  if (former.is_none() || topology_.node(former).is_voter() || packet.config_epoch >= sender.config_epoch)
    return false;
  // A primary that follows its own replica has forgotten its promotion. See resume_forgotten_role().
  return (packet.marked && topology_.node(former).primary == arrival.sender) ||
         arrival.now.mono - health_.at(arrival.sender).follows_since < settings_.node_timeout;
}

// A node whose files were restored from before its promotion starts as a replica, while its former primary
// follows it. That node's header has the epoch and the slots that this one has won. This node takes them
// again, and continues as a primary that has restarted: it recovers, and confirms its role before it serves.
void Claims::resume_forgotten_role(const Arrival& arrival) {
  const Packet& packet = arrival.packet;
  const NodeIndex primary = self().primary;
  if (packet.replica_of != self().id || primary.is_none() || shared_.restarted == MonoTime{} ||
      uses_.guard_state.has_synced_from_primary() ||
      packet.config_epoch <= std::max(topology_.node(primary).config_epoch, self().config_epoch))
    return;
  // With cluster-quorum nodes, only the shard record can give this node an epoch and slots.
  if (const insync::Record* const record = uses_.records.record(); record != nullptr && record->claim) return;
  SlotBitmap slots;
  SlotBitmap::from_wire(packet.slots).for_each([&](Slot slot) {
    const NodeIndex owner = topology_.owner(slot);
    if (owner.is_none() || topology_.node(owner).config_epoch < packet.config_epoch) slots.set(slot);
  });
  if (slots.empty()) return;
  log(EventLevel::kWarning,
      fmt::format(
          "Node {} follows this node, whose nodes.conf predates its promotion in epoch {}. Resuming the "
          "primary role, and comparing the data with the replicas",
          packet.sender.view(), packet.config_epoch.value));
  uses_.mf_state.end_failover();
  uses_.roles.set_primary(kSelf);
  uses_.epochs.assign_epoch(kSelf, packet.config_epoch);
  uses_.owners.take_slots(slots);
  uses_.roles.learn_role(arrival);
  // Otherwise the server starts the recovery when it has loaded its files.
  if (data_.is_loading) return;
  const bool has_data = keys_.total_keys() > 0 && !data_.has_outdated_file;
  uses_.guard.begin(has_data ? uses_.guard_state.own_position() : std::nullopt, arrival.now);
}

// The old primary can be heard before the new one, above all if that one has just started and lacks links. A
// replica's header has the epoch and the slots of its primary, so it says as much as an UPDATE would.
void Claims::learn_role_swap(const Arrival& arrival) {
  const Packet& packet = arrival.packet;
  const Node& sender = topology_.node(arrival.sender);
  if (packet.replica_of.is_none() || !sender.is_voter() || packet.config_epoch <= sender.config_epoch) return;
  const NodeIndex successor = topology_.find(packet.replica_of);
  if (successor.is_none() || !topology_.node(successor).is_replica()) return;
  // This node may have missed that the successor moved to the sender's shard. The sender's replicas would
  // then follow its old role into another shard.
  const SlotBitmap owned = topology_.slots_of(arrival.sender);
  const bool has_taken_slots = owned - SlotBitmap::from_wire(packet.slots) != owned;
  if (topology_.node(successor).primary == arrival.sender || has_taken_slots)
    on_update(arrival, {packet.replica_of, packet.config_epoch, packet.slots});
}

void Claims::on_update(const Arrival& arrival, const UpdateBody& body) {
  SKEIN_ASSERT(arrival.sender_is_settled);
  const NodeIndex about = topology_.find(body.node);
  if (about.is_none() || about == kSelf || health(about).hearsay) return;
  if (uses_.moves.is_about_predecessor(about, body.config_epoch))
    return uses_.moves.claim_arrived(uses_.moves.lost_to_predecessor(arrival, body), arrival.now);
  const Node& known = topology_.node(about);
  if (known.config_epoch > body.config_epoch) return;
  const NodeIndex own_primary = self().is_primary() ? kSelf : self().primary;
  const bool wins_tie = arrival.packet.reports_tie && arrival.packet.forced && !own_primary.is_none() &&
                        about != own_primary && topology_.node(own_primary).config_epoch == body.config_epoch;
  const NodeIndex former = wins_tie ? own_primary : known.primary;
  // nodes.conf lists a replica with its primary's epoch, so after a restart the winner's epoch looks known.
  const bool replaces_self = former == kSelf && uses_.epochs.unheard_epoch() == body.config_epoch &&
                             arrival.packet.reports_tie && health(about).current_epoch < body.config_epoch;
  if (known.config_epoch == body.config_epoch && !wins_tie && !replaces_self) {
    // Otherwise, an UPDATE with a known epoch matters only if a primary failed before it could announce its
    // newest slots.
    if (!arrival.packet.marked || !known.is_primary() || !known.has_failed()) return;
    const bool is_own = self().is_replica() && self().primary == about;
    SlotBitmap slots = SlotBitmap::from_wire(body.slots);
    // Exclude slots that this node's primary gave away just before failing, which the sender may not know
    // about.
    if (is_own) uses_.moves.given_slots().for_each([&](Slot slot) { slots.reset(slot); });
    take_claim({about, body.config_epoch, kNoNode, arrival.now}, slots.wire());
    if (is_own) uses_.moves.take_arrived_slots(body.slots);
    return;
  }
  uses_.roles.set_primary(about);
  // Unassign the slots that the UPDATE omits. Otherwise they would get the new epoch, and this node's own
  // UPDATEs would take them from their real owner.
  if (!was_just_assigned(about, arrival.now.mono)) drop_unclaimed(about, body.slots);
  uses_.epochs.assign_epoch(about, body.config_epoch);
  take_claim({.claimant = about,
              .epoch = body.config_epoch,
              .former = former,
              .now = arrival.now,
              .wins_tie = wins_tie},
             body.slots);
  note_successor(former, about, arrival.now.mono);
}

// The usual UPDATE travels on the other link, so the PONG could overtake it and renew the sender's write
// lease.
void Claims::update_replaced_primary(const Arrival& ping) {
  if (!ping.sender_is_settled || !ping.packet.marked || !ping.packet.replica_of.is_none() ||
      topology_.node(ping.sender).is_voter())
    return;
  const NodeIndex newer = find_newer_owner(ping);
  if (!newer.is_none() && newer != kSelf)
    uses_.heartbeats.send_update(ping.origin.link, newer, ping.now.mono);
}

// A replica inherits its primary's vote, so it must know the winners that its primary knows, even those that
// it cannot reach. It could otherwise confirm a replaced primary.
void Claims::update_own_replica(const Arrival& arrival, const GossipEntry& entry, NodeIndex index) {
  const bool has_missed_promotion = entry.flags.has(NodeFlag::kReplica) &&
                                    entry.flags.has_any(NodeFlag::kPfail | NodeFlag::kFail) &&
                                    index != kSelf && topology_.node(index).is_voter();
  if (has_missed_promotion && arrival.packet.marked && self().is_voter() &&
      topology_.node(arrival.sender).primary == kSelf)
    uses_.heartbeats.send_update(arrival.sender, index, arrival.now.mono);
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
  SKEIN_ASSERT(claim.claimant != kSelf && topology_.node(claim.claimant).is_primary());
  const NodeIndex own_primary = self().is_primary() ? kSelf : self().primary;
  std::vector<Slot> lost_with_keys;
  std::vector<Slot> open_with_keys;
  std::vector<Slot> arrived;
  std::size_t claimed = 0;
  std::size_t taken_from_us = 0;
  const bool has_successor = !uses_.roles.find_successor().is_none();
  // This node may never have seen the claimant as a replica, for example if a replaced primary has won its
  // role back. The shard record still shows that the claimant has the same data.
  const bool shares_record =
      uses_.records.is_synchronous() && uses_.records.is_in_shard(topology_.node(claim.claimant).id);
  const bool replaces_primary = shares_record || (!claim.former.is_none() && claim.former == own_primary);
  const bool is_of_own_shard = replaces_primary || claim.claimant == uses_.roles.find_successor();
  // `redis-cli --cluster fix` gives a slot a new owner before it moves the former owner's keys there. It
  // relies on the claim not spreading in between, but a claim that needs a record spreads at once.
  const bool keeps_keys =
      uses_.records.mode() == FailoverMode::kRecord && uses_.records.leads() && !shares_record;
  SlotBitmap::from_wire(slots).for_each([&](Slot slot) {
    ++claimed;
    const NodeIndex owner = topology_.owner(slot);
    if (owner == claim.claimant) return;
    if (uses_.moves.has_arrived_before(claim, slot)) return arrived.push_back(slot);
    if (!is_newer(claim, slot)) return;
    // During a handover the marks decide what becomes of the keys and of this node's role.
    if (uses_.marks.is_handing_over(slot) && !is_of_own_shard) {
      if (has_successor && !owner.is_none() && owner == own_primary) ++taken_from_us;
      return uses_.owners.move_migrated_slot(slot, claim.claimant);
    }
    if (owner == kSelf && uses_.owners.is_from_former_owner(claim, slot)) {
      uses_.owners.note_returned(slot);
      open_with_keys.push_back(slot);
    } else if (owner == kSelf && keys_.keys_in(slot) > 0 && !shares_record) {
      const bool is_open = topology_.migrating_to(slot) == claim.claimant || keeps_keys;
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
  const bool is_successor = replaces_primary && claimed > 0;
  if (lost_some && is_successor) {
    uses_.roles.set_successor(claim.claimant);
    if (own_primary == kSelf && claim.now.mono >= uses_.write_lease.write_lease_end()) release_all_slots();
  }
  if (lost_some && topology_.node(own_primary).slot_count == 0) {
    if (follow_winner(claim.claimant, claimed == taken_from_us, claim.now.mono)) return;
  }
  uses_.moves.keep_keys(open_with_keys, claim.claimant);
  if (!follow_above(claim, is_successor) && !lost_with_keys.empty())
    outbox_.push(SlotsLost{std::move(lost_with_keys), /*was_serving=*/true});
}

// Called when this shard has lost its last slot. Returns true if this node becomes a replica of the new owner
// or completes its handover. `took_ours_alone` means that the winner claims only slots taken from this shard.
bool Claims::follow_winner(NodeIndex winner, bool took_ours_alone, MonoTime now) {
  const NodeIndex successor = uses_.roles.find_successor();
  const NodeIndex next = successor.is_none() ? winner : successor;
  if (self().is_primary() && uses_.mf_state.is_handing_over()) {
    uses_.mf_state.on_all_slots_lost_to(next);
    return true;
  }
  if (!settings_.allow_replica_migration && successor.is_none() && !took_ours_alone) return false;
  uses_.roles.log_new_primary(next);
  if (self().is_primary()) announce_winner(next, now);
  uses_.roles.become_replica_of(next, successor.is_none() ? Successor::kStranger : Successor::kHeir, now);
  return true;
}

// Sends an UPDATE about the new primary before this node becomes its replica. A node that saw the demotion
// first would have unassigned slots and report the cluster down. A Skein winner announces itself to all nodes
// at once, but Redis may be slower. This node must still be a primary when it sends the UPDATE, because Redis
// would take the epoch in a replica's header for the old owner's.
void Claims::announce_winner(NodeIndex winner, MonoTime now) {
  each_other([&](NodeIndex index) {
    const bool among_skeins = announced(winner).is_skein() && announced(index).is_skein();
    if (index != winner && !among_skeins && !topology_.node(index).in_handshake())
      uses_.heartbeats.send_update(index, winner, now);
  });
}

// If this replica's primary has itself become a replica, switches to that node's primary and returns true.
// `is_successor` means that the claimant was a replica in this shard until now.
bool Claims::follow_above(const Claim& claim, bool is_successor) {
  const NodeIndex primary = self().is_replica() ? self().primary : kNoNode;
  const NodeIndex above = primary.is_none() ? kNoNode : topology_.node(primary).primary;
  if (above.is_none() || above == kSelf || !topology_.node(primary).is_replica()) return false;
  // Delayed heartbeats can show a cycle of replicas. Following it would never end, and each step is
  // broadcast.
  NodeIndex top = above;
  for (std::size_t steps = 0; !top.is_none() && top != kSelf; top = topology_.node(top).primary) {
    if (++steps > topology_.index_limit()) return false;
  }
  log(EventLevel::kNotice, fmt::format("I'm a sub-replica! Reconfiguring myself from {} to {}",
                                       topology_.node(primary).id.view(), topology_.node(above).id.view()));
  const bool same_shard = (is_successor && claim.claimant == above) || uses_.roles.find_successor() == above;
  uses_.roles.become_replica_of(above, same_shard ? Successor::kHeir : Successor::kStranger, claim.now.mono);
  return true;
}

bool Claims::is_newer(const Claim& claim, Slot slot) const {
  const NodeIndex owner = topology_.owner(slot);
  // A claim cannot take a slot that this node is importing, unless it comes from the migration's source,
  // which may be a newly promoted replica. Any other change needs CLUSTER SETSLOT.
  const NodeIndex source = topology_.importing_from(slot);
  if (!source.is_none() && source != claim.claimant) return false;
  if (owner.is_none() || topology_.node(owner).config_epoch < claim.epoch) return true;
  if (claim.former == owner && topology_.node(owner).config_epoch == claim.epoch &&
      beats_former_primary(claim))
    return true;
  if (owner != kSelf) return (self().is_primary() || owner != self().primary) && is_disowned(claim, slot);
  return uses_.moves.is_delivered(claim, slot);
}

// A replica that was elected in an epoch that its primary took without a vote wins the tie. The same claim
// can also be a delayed packet from the loser of such a tie, which has since become a replica. A node
// therefore does not apply it against an epoch that it won by vote, or against another primary that it can
// reach.
bool Claims::beats_former_primary(const Claim& claim) const {
  if (claim.wins_tie) return true;
  if (claim.former == kSelf) return uses_.epochs.unheard_epoch() == claim.epoch;
  const Node& former = topology_.node(claim.former);
  return former.is_flagged();
}

// Unassigns this node's remaining slots after it was replaced while unreachable. The new primary does not
// claim them because they moved just before the failover. If this node kept them, it would stay a primary
// next to its successor and could override what clients have written there.
void Claims::release_all_slots() { uses_.owners.move_all_slots(kSelf, kNoNode); }

// Returns whether the slot's owner is up but has not claimed the slot for a node timeout. An operator has
// then run DELSLOTS there, and may have given the slot to a node with a lower epoch. Only nodes outside the
// owner's shard use this rule. The slot map must be unchanged since the owner's last heartbeat, because
// reports from other nodes can be newer than that heartbeat and must not be undone.
bool Claims::is_disowned(const Claim& claim, Slot slot) const {
  const NodeIndex owner = topology_.owner(slot);
  const NodeLinks& peer = links(owner);
  if (peer.claim_stamp == 0 || peer.claim_stamp != claim.stamp) return false;
  if (peer.claim_epoch != topology_.node(owner).config_epoch || topology_.node(owner).is_suspected())
    return false;
  const bool is_new =
      peer.claim_since != MonoTime{} && claim.now.mono - peer.claim_since < settings_.node_timeout;
  return !is_new && !was_just_assigned(owner, claim.now.mono) && !peer.claim.has(slot);
}

// `successor` was a replica of `former` and now reports that it is a primary. That counts as a failover if
// its config epoch is higher and `former` has failed or has no slots left.
void Claims::note_successor(NodeIndex former, NodeIndex successor, MonoTime now) {
  if (former.is_none() || !topology_.contains(former) || !topology_.node(successor).is_primary()) return;
  const Node& before = topology_.node(former);
  // A primary that is still importing its first slots has none to lose, so only this shows that it was
  // replaced. In an atomic migration it may have claimed them already, even in the successor's epoch.
  const bool has_only_migrating_slots = former == kSelf && self().is_primary() && uses_.marks.has_job() &&
                                        before.config_epoch <= topology_.node(successor).config_epoch &&
                                        (topology_.slots_of(kSelf) - uses_.marks.marks().slots).empty();
  if (!has_only_migrating_slots && before.config_epoch >= topology_.node(successor).config_epoch) return;
  if (has_only_migrating_slots ||
      (former == kSelf && uses_.moves.has_only_arriving_slots() && may_have_been_replaced(now))) {
    release_all_slots();
    uses_.roles.log_new_primary(successor);
    return uses_.roles.become_replica_of(successor, Successor::kHeir, now);
  }
  // A synchronous replica takes over before its primary is marked FAIL. Its claim cannot take the slots that
  // this node is importing from that primary, so they do not count.
  const auto imported = std::ranges::count_if(topology_.importing(), [&](const OpenSlot& open) {
    return open.other == former && topology_.owner(open.slot) == former;
  });
  if (before.has_failed() || std::cmp_equal(before.slot_count, imported))
    uses_.moves.redirect_open_slots(former, successor);
}

// Returns whether this node was recently restarted, stalled or partitioned. If not, a replica that turns into
// a primary was detached by an operator (CLUSTER RESET) and has not replaced this node.
bool Claims::may_have_been_replaced(MonoTime now) const {
  const auto is_recent = [&](MonoTime at) {
    return at != MonoTime{} && now - at <= 4 * settings_.node_timeout;
  };
  return uses_.guard_state.is_active() || is_recent(shared_.restarted) || is_recent(shared_.stood_still_at) ||
         is_recent(shared_.minority_at);
}

}  // namespace skein::member
