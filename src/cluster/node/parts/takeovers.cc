// Taking over on request: CLUSTER FAILOVER on the replica, MFSTART on its primary, and a
// primary that hands over before it ends.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include <skein/base/text.h>
#include <skein/cluster/node/doctor.h>

#include "caution.h"
#include "claims.h"
#include "decisions.h"
#include "elections.h"
#include "heartbeats.h"
#include "member.h"
#include "takeovers.h"
#include "votes.h"
#include "write_lease.h"

namespace skein::member {

namespace {

Error refusal(std::string_view text) { return Error("ERR " + std::string(text)); }

}  // namespace

Result<void> Takeovers::failover(Args options, Now now) {
  bool force = false;
  bool takeover = false;
  if (!options.empty()) {
    takeover = equals_ignore_case(options[0], "takeover");
    force = takeover || equals_ignore_case(options[0], "force");
    if (!force || options.size() > 1) return refusal("syntax error");
  }
  if (self().is_primary()) return refusal("You should send CLUSTER FAILOVER to a replica");
  if (self().primary.is_none()) return refusal("I'm a replica but my master is unknown to me");
  const bool reachable = !topology_.node(self().primary).has_failed() && !links(self().primary).out.is_none();
  if (!reachable && !force) return refusal("Master is down or failed, please use CLUSTER FAILOVER FORCE");
  // The other one would follow this replica, and copy the void.
  const NodeIndex rival = member_.elections->rival_with_data();
  const bool was_in_sync = data_.offset.value != 0 && data_age_.at(now.mono) != milliseconds::max();
  const bool has_nothing = !was_in_sync && !member_.caution->has_lost_data();
  if (force && has_nothing && !rival.is_none()) {
    return refusal(fmt::format(
        "This replica has none of its master's data, and {} has them: send CLUSTER FAILOVER there",
        name_node(topology_.node(rival))));
  }

  bid_.end();
  member_.elections->stop();
  if (takeover) {
    member_.decisions->decide(EventLevel::kWarning, "kTakeover", "Taking over the master (user request).",
                              now);
    // Where its own is the greatest already, its claims win without a new one.
    (void)member_.votes->take_new_epoch();
    member_.elections->replace_primary(std::nullopt, now);
  } else if (force) {
    member_.decisions->decide(EventLevel::kWarning, "kForced", "Forced failover user request accepted.", now);
    bid_.force(now.mono);
    member_.elections->run_election(now);
  } else {
    member_.decisions->decide(EventLevel::kWarning, "kRequested", "Manual failover user request accepted.",
                              now);
    bid_.ask(now.mono);
    member_.heartbeats->send_bare(MessageType::kMfStart, self().primary, now.mono + kTakeoverLimit);
  }
  return {};
}

void Takeovers::run_takeover(Now now) {
  if (bid_.expire(now.mono)) {
    member_.decisions->decide(EventLevel::kWarning, "kTimedOut", "Manual failover timed out.", now);
    member_.elections->stop();
  }
  pursue_bid(now);
  if (!yield_.is_under_way()) return;
  const bool was_handover = yield_.is_handover();
  if (!self().is_voter()) {
    end_takeovers();
  } else if (yield_.expire(now.mono)) {
    member_.decisions->decide(EventLevel::kWarning, "kTimedOut", "Manual failover timed out.", now);
    member_.lease->doubt_after_yield(yield_.begun_in(), now);
    outbox_.push(ResumeWriters{});
    if (was_handover) outbox_.push(HandoverEnded{false, "the replica has not taken over in time", {}});
  } else {
    show_pause(now.mono);
  }
}

// The replica's end, as far as the data allow.
void Takeovers::pursue_bid(Now now) {
  if ((needs_no_data_ || data_.primary_link_up) && bid_.on_processed(data_.offset)) {
    member_.decisions->decide(EventLevel::kWarning, "kCaughtUp",
                              "All master replication stream processed, manual failover can start.", now);
    member_.elections->stop();
    member_.elections->run_election(now);
  }
}

void Takeovers::on_takeover_wish(const Arrival& arrival) {
  const NodeIndex replica = arrival.sender;
  // It may have become one just now.
  member_.claims->learn_role(arrival);
  // While it hands over it has chosen already.
  if (!self().is_primary() || topology_.node(replica).primary != kSelf || yield_.is_handover()) return;
  if (!member_.caution->may_yield_to(replica)) {
    return member_.decisions->decide(
        EventLevel::kWarning, "kNotOffered",
        fmt::format(
            "{} asks to take over, but this node has lost data: it offers its place by itself, to the "
            "replica that has most of them. CLUSTER FAILOVER FORCE there does not wait for that",
            name_node(topology_.node(replica))),
        arrival.now);
  }
  member_.decisions->decide(EventLevel::kWarning, "kYield",
                            fmt::format("Manual failover requested by replica {}.",
                                        topology_.node(replica).id.view()),
                            arrival.now);
  yield_.begin(replica, is_leaving_, voter_.current_epoch, arrival.now.mono);
  outbox_.push(PauseWriters{arrival.now.mono + kTakeoverPause});
}

// At once when the offset is that of the last write, and with each tick.
void Takeovers::show_pause(MonoTime now) {
  const NodeIndex replica = yield_.replica();
  if (replica.is_none() || !yield_.is_paused_towards(replica) || !links(replica).out_is_up) return;
  member_.heartbeats->tell_about(MessageType::kPing, replica, {}, {now, {}});
}

void Takeovers::on_paused_primary(const Arrival& arrival) {
  if (!self().is_replica() || self().primary != arrival.sender) return;
  const bool has_no_data = arrival.packet.held_data && arrival.packet.held_data->is_lost;
  // A primary without data has no stream by which this replica could catch up with another.
  if (has_no_data && !member_.caution->has_lost_data()) return;
  // Redis shows its pause to everybody; of a Skein it is meant for whom it is sent to.
  const bool offered = arrival.packet.marked && !settings_.replica_no_failover;
  const bool asked = bid_.is_under_way();
  const ReplOffset goal = has_no_data ? ReplOffset{} : arrival.packet.offset;
  if (!bid_.on_paused(goal, offered, arrival.now.mono)) return;
  needs_no_data_ = has_no_data;
  if (!asked) {
    member_.decisions->decide(EventLevel::kWarning, "kOffered",
                              fmt::format("Master {} {} this replica.",
                                          topology_.node(arrival.sender).id.view(),
                                          has_no_data ? "has lost data that are here, and offers its place to"
                                                      : "is about to end and hands over to"),
                              arrival.now);
  }
  if (has_no_data) return pursue_bid(arrival.now);
  log(EventLevel::kWarning, fmt::format("Received replication offset for paused master manual failover: {}",
                                        arrival.packet.offset.value));
  pursue_bid(arrival.now);
}

void Takeovers::on_unpaused_primary(const Arrival& arrival) {
  if (arrival.packet.type != MessageType::kPing || self().primary != arrival.sender || !bid_.on_unpaused())
    return;
  member_.decisions->decide(EventLevel::kWarning, "kWithdrawn", "The master does not hand over any more.",
                            arrival.now);
  member_.elections->stop();
}

void Takeovers::on_data(Now now) {
  if (yield_.on_data()) show_pause(now.mono);
  run_takeover(now);
}

bool Takeovers::wants_data() const { return bid_.is_catching_up() || yield_.is_pausing(); }

void Takeovers::begin_handover(Now now, std::span<const AcknowledgedOffset> acknowledged) {
  if (yield_.is_handover() || !gone_to_.is_none()) return;
  std::vector<ReplicaFacts> replicas;
  for (const NodeIndex index : topology_.replicas_of(kSelf)) {
    if (!member_.caution->may_yield_to(index)) continue;
    const NodeAddress& address = topology_.node(index).address;
    ReplOffset offset = health(index).offset;
    for (const AcknowledgedOffset& known : acknowledged) {
      const bool same_port = known.port == address.port || known.port == address.plain_port;
      if (!same_port || known.ip != address.ip) continue;
      // Without our data set what its packets say is a place in another history.
      offset = known.offset.value == 0 ? known.offset : std::max(offset, known.offset);
    }
    replicas.push_back(
        {index, links(index).out_is_up, health(index).marks_packets, offset, health(index).disk_fails});
  }
  const auto choice = choose_successor(topology_, replicas);
  const auto end = [&](std::string why) {
    member_.decisions->decide(EventLevel::kNotice, name_of(choice.verdict),
                              fmt::format("This node hands over to nobody: {}", why), now);
    outbox_.push(HandoverEnded{false, std::move(why), {}});
  };
  switch (choice.verdict) {
    case HandoverVerdict::kNoSlots: return end("it owns no slots");
    case HandoverVerdict::kNoReplica:
      return end(member_.caution->is_holding_back()
                     ? "it has lost data, and has offered its place to no replica yet"
                     : "it has no replica that may stand");
    case HandoverVerdict::kNotReachable: return end("no replica can be reached");
    case HandoverVerdict::kNoData: return end("no replica is known to have data");
    case HandoverVerdict::kAskAsClient: {
      const Node& node = topology_.node(choice.replica);
      is_leaving_ = true;
      const std::uint16_t port = node.address.plain_port != 0 ? node.address.plain_port : node.address.port;
      member_.decisions->decide(
          EventLevel::kNotice, name_of(choice.verdict),
          fmt::format("Handing over to replica {}, which is no Skein and is asked as a client asks it",
                      node.id.view()),
          now);
      return outbox_.push(HandoverEnded{false, "the replica is no Skein and has to be asked as a client is",
                                        HandoverEnded::AskAsClient{node.id, node.address.ip, port}});
    }
    case HandoverVerdict::kHandOver: break;
  }
  member_.decisions->decide(EventLevel::kNotice, name_of(choice.verdict),
                            fmt::format("Handing over to replica {}",
                                        topology_.node(choice.replica).id.view()),
                            now);
  yield_.begin(choice.replica, true, voter_.current_epoch, now.mono);
  outbox_.push(PauseWriters{now.mono + kTakeoverPause});
}

void Takeovers::offer_place(NodeIndex replica, Now now) {
  yield_.begin(replica, false, voter_.current_epoch, now.mono);
}

void Takeovers::abandon_handover(Now now) {
  is_leaving_ = false;
  if (!gone_to_.is_none()) {
    // It does not end after all: what it is saved as, it becomes.
    const NodeIndex primary = topology_.find(std::exchange(gone_to_, {}));
    if (!primary.is_none()) member_.claims->become_replica_of(primary, Successor::kHeir, now.mono);
    each_other([&](NodeIndex index) {
      member_.heartbeats->send_heartbeat(MessageType::kPong, links(index).in, index, now);
    });
    return;
  }
  if (!yield_.is_handover()) return;
  const NodeIndex replica = yield_.replica();
  yield_.end();
  // Without the mark: it is not to stand any more.
  if (links(replica).out_is_up) member_.heartbeats->ping(replica, now);
  member_.lease->doubt_after_yield(yield_.begun_in(), now);
  outbox_.push(ResumeWriters{});
  outbox_.push(HandoverEnded{false, "it was abandoned", {}});
}

// Nothing leaves any more: the others are to see the primary that ends, not one more replica.
// What is saved says the replica, so that it comes back as one.
void Takeovers::on_all_slots_lost_to(NodeIndex claimant) {
  gone_to_ = topology_.node(claimant).id;
  yield_.end();
  log(EventLevel::kNotice, fmt::format("Handed over to {}", gone_to_.view()));
  save_lazily();
  outbox_.push(HandoverEnded{true, {}, {}});
}

void Takeovers::end_takeovers() {
  bid_.end();
  if (!yield_.is_under_way()) return;
  const bool was_handover = yield_.is_handover();
  yield_.end();
  outbox_.push(ResumeWriters{});
  if (was_handover) outbox_.push(HandoverEnded{false, "this node's slots have gone otherwise", {}});
}

}  // namespace skein::member
