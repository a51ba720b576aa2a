#include "failover/primary_handover.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include <skein/cluster/node/types/names.h>

namespace skein::member {

void PrimaryHandover::update(Now now) {
  choose_handover_target(now);
  yields_slots_ = uses_.mf_state.yield().is_under_way() && (yields_slots_ || self().is_voter());
  if (!uses_.mf_state.yield().is_under_way()) return;
  const bool was_handover = uses_.mf_state.yield().is_handover();
  // A primary that began without slots stays paused, because its replica can be elected once it imports any.
  if (!self().is_voter() && (yields_slots_ || was_handover)) {
    uses_.mf_state.end_failover();
  } else if (uses_.mf_state.yield().expire(now.mono)) {
    uses_.decisions.decide(EventLevel::kWarning, "kTimedOut", "Manual failover timed out.", now);
    uses_.write_lease.give_up_lease(uses_.mf_state.yield().begun_in(), now);
    outbox_.push(ResumeWriters{});
    if (was_handover) outbox_.push(HandoverEnded{false, "the replica has not taken over in time", {}});
  } else {
    send_paused(now.mono);
  }
}

void PrimaryHandover::on_mfstart(const Arrival& arrival) {
  const NodeIndex replica = arrival.sender;
  // Update the sender's role first, because it may have only just become a replica.
  uses_.roles.learn_role(arrival);
  // MFSTART is ignored during a shutdown handover, because this primary has already chosen a replica.
  if (!self().is_primary() || topology_.node(replica).primary != kSelf ||
      uses_.mf_state.yield().is_handover())
    return;
  if (!uses_.guard.may_yield_to(replica)) {
    return uses_.decisions.decide(
        EventLevel::kWarning, "kNotOffered",
        fmt::format(
            "Ignoring the manual failover request from {}: this node has lost data and will ask its most up-to-date replica to take over. To override that, run CLUSTER FAILOVER FORCE on the requesting replica, which loses the writes that it lacks",
            name_node(topology_.node(replica))),
        arrival.now);
  }
  uses_.decisions.decide(EventLevel::kWarning, "kYield",
                         fmt::format("Manual failover requested by replica {}.",
                                     topology_.node(replica).id.view()),
                         arrival.now);
  uses_.mf_state.yield().begin(replica, is_leaving_, voter_.current_epoch, arrival.now.mono);
  outbox_.push(PauseWriters{arrival.now.mono + kTakeoverPause});
}

// Sends the replica a PING with the PAUSED flag and the final offset. Called as soon as writes have stopped,
// and then each tick.
void PrimaryHandover::send_paused(MonoTime now) {
  const NodeIndex replica = uses_.mf_state.yield().replica();
  if (replica.is_none() || !uses_.mf_state.yield().is_paused_towards(replica) || !links(replica).can_send())
    return;
  uses_.heartbeats.send_gossip(MessageType::kPing, replica, {}, {now, {}});
}

void PrimaryHandover::on_data(Now now) {
  // Replies that are still held at the failover would be lost, so the replica is told only after their
  // commit. A Redis replica asks for votes only once, so the voters must know if the shard has turned off.
  if (!uses_.in_sync.has_pending_commits() && !uses_.policy.is_turning_off() &&
      uses_.mf_state.yield().on_data())
    send_paused(now.mono);
  update(now);
}

void PrimaryHandover::begin_handover(Now now, std::span<const AcknowledgedOffset> acknowledged) {
  if (uses_.mf_state.yield().is_handover() || !uses_.mf_state.successor().is_none()) return;
  pending_handover_ =
      PendingHandover{{acknowledged.begin(), acknowledged.end()}, now.mono + kLongestJoinWait};
  choose_handover_target(now);
}

// A primary that would lose its data prefers a flawed replica to none.
bool PrimaryHandover::is_ruled_out(NodeIndex replica) const {
  return data_.stops_with_data && is_flaw(conditions_.obstacle_of(replica));
}

// A replica that has just started can be in sync before its bus link is up and its role is known here.
bool PrimaryHandover::may_get_eligible_replica(std::span<const AcknowledgedOffset> acknowledged) const {
  const auto synced =
      std::ranges::count_if(acknowledged, [](const auto& one) { return one.offset.value > 0; });
  const auto excluded = std::ranges::count_if(topology_.replicas_of(kSelf), [&](NodeIndex index) {
    return links(index).can_send() &&
           (conditions_.obstacle_of(index) == Obstacle::kForbidden || is_ruled_out(index));
  });
  return self().is_voter() && synced > excluded;
}

void PrimaryHandover::choose_handover_target(Now now) {
  if (!pending_handover_) return;
  const auto& [acknowledged, deadline] = *pending_handover_;
  std::vector<ReplicaFacts> replicas;
  std::string flaw;
  for (const NodeIndex index : topology_.replicas_of(kSelf)) {
    const Obstacle obstacle = conditions_.obstacle_of(index);
    if (is_ruled_out(index)) {
      flaw = fmt::format("replica {} is not fit to take over: {}", name_node(topology_.node(index)),
                         describe(obstacle).cause);
      continue;
    }
    if (!uses_.guard.may_yield_to(index) || !uses_.in_sync.may_hand_over_to(topology_.node(index).id))
      continue;
    const NodeAddress& address = topology_.node(index).address;
    DatasetRank rank = uses_.datasets.rank_of(index);
    for (const AcknowledgedOffset& known : acknowledged) {
      const bool same_port = known.port == address.port || known.port == address.other_port;
      if (!same_port || known.ip != address.ip) continue;
      // An acknowledged offset of 0 means that the replica has not synced from this node. The offset in its
      // heartbeats then belongs to another replication ID and is ignored.
      const DatasetRank by_link = uses_.datasets.rank_in_own_stream(known.offset);
      if (!by_link.fallback || !has_newer_data(rank, by_link)) rank = by_link;
    }
    replicas.push_back({index, conditions_.is_reachable_candidate(index), announced(index).is_skein(), rank,
                        is_flaw(obstacle) || !uses_.reports.is_healthy(topology_.node(index).id)});
  }
  const auto choice = choose_successor(topology_, replicas);
  if (choice.replica.is_none() && now.mono < deadline && may_get_eligible_replica(acknowledged)) {
    // The replies carry the role and the incarnation of a node that has just become a replica.
    return each_other([&](NodeIndex index) {
      const Node& node = topology_.node(index);
      const bool may_be_replica = node.primary == kSelf || (node.is_primary() && !node.is_voter());
      if (may_be_replica && links(index).can_send() && !health(index).ping_pending())
        uses_.heartbeats.ping(index, now);
    });
  }
  pending_handover_.reset();
  const auto end = [&](std::string why) {
    uses_.decisions.decide(EventLevel::kNotice, name_of(choice.verdict),
                           fmt::format("No failover before shutdown: this node keeps its role because {}",
                                       why),
                           now);
    outbox_.push(HandoverEnded{false, std::move(why), {}});
  };
  switch (choice.verdict) {
    case HandoverVerdict::kNoSlots: return end("it owns no slots");
    case HandoverVerdict::kNoReplica:
      if (!flaw.empty()) return end(flaw);
      return end(uses_.guard_state.is_active()
                     ? "it has lost data and has not yet asked a replica to take over"
                     : "it has no replica that is eligible for failover");
    case HandoverVerdict::kNotReachable: return end("no replica can be reached");
    case HandoverVerdict::kNoData: return end("no replica is known to have data");
    case HandoverVerdict::kAskAsClient: {
      const Node& node = topology_.node(choice.replica);
      is_leaving_ = true;
      const std::uint16_t port = node.address.port_for(settings_.replication_port_kind());
      uses_.decisions.decide(
          EventLevel::kNotice, name_of(choice.verdict),
          fmt::format("Handing over to replica {}, which does not run Skein, by sending it CLUSTER FAILOVER",
                      node.id.view()),
          now);
      return outbox_.push(HandoverEnded{false,
                                        "the replica does not run Skein and must be sent CLUSTER FAILOVER",
                                        HandoverEnded::AskAsClient{node.id, node.address.ip, port}});
    }
    case HandoverVerdict::kHandOver: break;
  }
  uses_.decisions.decide(EventLevel::kNotice, name_of(choice.verdict),
                         fmt::format("Handing over to replica {}", topology_.node(choice.replica).id.view()),
                         now);
  uses_.mf_state.yield().begin(choice.replica, true, voter_.current_epoch, now.mono);
  outbox_.push(PauseWriters{now.mono + kTakeoverPause});
}

void PrimaryHandover::abandon_handover(Now now) {
  is_leaving_ = false;
  pending_handover_.reset();
  if (!uses_.mf_state.successor().is_none()) {
    // The shutdown was aborted after the handover, so this node becomes a replica, as nodes.conf already
    // says.
    const NodeIndex primary = topology_.find(uses_.mf_state.successor());
    uses_.mf_state.cancel_shutdown();
    if (!primary.is_none()) uses_.roles.become_replica_of(primary, Successor::kHeir, now.mono);
    each_other([&](NodeIndex index) {
      uses_.heartbeats.send_heartbeat(MessageType::kPong, links(index).in, index, now);
    });
    return;
  }
  if (!uses_.mf_state.yield().is_handover()) return;
  const NodeIndex replica = uses_.mf_state.yield().replica();
  uses_.mf_state.yield().end();
  // A PING without the PAUSED flag makes the replica cancel its election.
  if (links(replica).can_send()) uses_.heartbeats.ping(replica, now);
  uses_.write_lease.give_up_lease(uses_.mf_state.yield().begun_in(), now);
  outbox_.push(ResumeWriters{});
  outbox_.push(HandoverEnded{false, "the handover was aborted", {}});
}

}  // namespace skein::member
