#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include <skein/cluster/node/types/names.h>
#include <skein/cluster/topology/slot_ranges.h>

#include "elections/elections.h"
#include "failover/manual_failover.h"
#include "links/heartbeats.h"
#include "links/links.h"
#include "state/datasets.h"
#include "state/decisions.h"
#include "state/guard_state.h"
#include "state/manual_failover_state.h"

namespace skein::member {

namespace {

constexpr milliseconds kMaxOfferAge{2000};

}  // namespace

void ManualFailover::request_failover(Now now) {
  uses_.mf_state.bid().ask(now.mono);
  unsent_since_ = now.mono;
  introduced_to_.clear();
  send_request(now);
  if (!unsent_since_) return;
  log(EventLevel::kNotice,
      links(self().primary).can_send()
          ? fmt::format(
                "Manual failover delayed for up to {} ms: this replica or another node has just joined the cluster, and they are still connecting. Writes are not paused meanwhile",
                kLongestJoinWait.count())
          : "Manual failover delayed until the cluster bus link to the primary is up. Writes are not paused meanwhile");
}

// A replica can be in sync before gossip has connected it with all members. If it were promoted then, it
// would count too few voters and lack the other shards' slots, and members that do not know it would ignore
// its claim. Both would answer CLUSTERDOWN. This speeds up the introductions and returns whether they are
// done.
bool ManualFailover::finish_joining(Now now) {
  const auto is_new = [&](NodeIndex index) {
    return shared_.restarted != health(index).added &&
           now.mono - health(index).added < settings_.node_timeout;
  };
  bool is_done = true;
  if (is_new(self().primary) && topology_.assigned_slots() < kSlotCount) {
    is_done = false;
    // Ping the primary, because the gossip in its PONG introduces more nodes.
    if (!health(self().primary).ping_pending()) uses_.heartbeats.ping(self().primary, now);
  }
  each_other([&](NodeIndex index) {
    const NodeLinks& link = links(index);
    const Node& node = topology_.node(index);
    if (!is_new(index) || link.out.is_none() || node.is_flagged()) return;
    // A member connects to this node when it learns of it, and trusts it once it has had an answer.
    if (!link.in.is_none() && !health(index).hearsay && now.mono - link.in_created >= kClusterTick) return;
    is_done = false;
    if (!link.in.is_none() || !link.out_is_up || health(index).hearsay || node.in_handshake() ||
        std::ranges::find(introduced_to_, node.id) != introduced_to_.end())
      return;
    introduced_to_.push_back(node.id);
    uses_.heartbeats.send_heartbeat(MessageType::kMeet, link.out, index, now);
  });
  return is_done;
}

void ManualFailover::send_request(Now now) {
  if (!unsent_since_ || !uses_.mf_state.bid().awaits_offset()) return;
  if (self().primary.is_none() || !links(self().primary).can_send()) return;
  if (now.mono - *unsent_since_ < kLongestJoinWait && !finish_joining(now)) return;
  // Members that have only just met this node need its role before they can vote for it.
  if (now.mono != *unsent_since_) uses_.heartbeats.broadcast_pong(now);
  unsent_since_.reset();
  uses_.heartbeats.send_bare(MessageType::kMfStart, self().primary, now.mono + kTakeoverLimit);
}

void ManualFailover::update(Now now) {
  if (uses_.mf_state.bid().expire(now.mono)) {
    uses_.decisions.decide(EventLevel::kWarning, "kTimedOut", "Manual failover timed out.", now);
    uses_.elections.stop();
  }
  reopen_late_link(now.mono);
  send_request(now);
  elect_if_caught_up(now);
}

// On the replica, starts the election once replication has caught up with the paused primary.
void ManualFailover::elect_if_caught_up(Now now) {
  if (self().primary.is_none() || !uses_.mf_state.bid().is_catching_up()) return;
  // The link can still lead to an earlier process of the primary, whose stream has other writes. A simulated
  // Redis node gets no reports of the primary's dataset, so it cannot check that.
  const bool follows_stream = !settings_.mark_packets || uses_.datasets.is_prefix_of_primary();
  if ((needs_no_data_ || (data_.primary_link_up && follows_stream)) &&
      uses_.mf_state.bid().on_processed(data_.offset)) {
    uses_.decisions.decide(EventLevel::kWarning, "kCaughtUp",
                           "All master replication stream processed, manual failover can start.", now);
    uses_.elections.stop();
    uses_.elections.run_election(now);
  }
}

// A replica that was frozen or partitioned can receive an offer long after the primary has resumed its
// writes. An offer therefore counts only if the primary repeats it in its answer to a recent ping.
bool ManualFailover::is_recent_answer(const Arrival& arrival) const {
  return arrival.packet.type == MessageType::kPong &&
         (!arrival.link_node.is_none() || arrival.packet.answers_ping) &&
         arrival.now.mono - lease_.answered(arrival.sender) <= kMaxOfferAge;
}

// If a slow disk has made either node drop heartbeats, each answer on their link is taken for that of an
// older ping, and no offer would ever count. Only a new link ends that.
void ManualFailover::reopen_late_link(MonoTime now) {
  const LinkId late = std::exchange(late_link_, {});
  if (late.is_none() || self().primary.is_none() || links(self().primary).out != late ||
      uses_.mf_state.has_bid())
    return;
  uses_.bus_links.close_out_link(self().primary, now);
  uses_.bus_links.open_link(self().primary, now);
}

void ManualFailover::on_paused_primary(const Arrival& arrival) {
  if (!self().is_replica() || self().primary != arrival.sender) return;
  const bool has_no_data = arrival.packet.held_data && arrival.packet.held_data->is_lost;
  // Ignore the offer if this replica has no data either, because it cannot catch up from an empty primary.
  if (has_no_data && !uses_.guard_state.may_accept_offer()) return;
  if (const auto& required = arrival.packet.dataset;
      has_no_data && required && !required->stamp.id.is_none() && !uses_.datasets.includes(required->stamp))
    return;
  // Redis sets PAUSED in packets to every node. Skein sets it only for the chosen replica, so from Skein the
  // flag is an offer to take over.
  const bool offered = arrival.packet.marked && !settings_.replica_no_failover;
  const bool asked = uses_.mf_state.bid().is_under_way();
  if (offered && !asked && !is_recent_answer(arrival)) {
    if (arrival.packet.type == MessageType::kPong && !arrival.link_node.is_none())
      late_link_ = arrival.origin.link;
    if (arrival.packet.type == MessageType::kPing && links(arrival.sender).can_send())
      uses_.heartbeats.send_gossip(MessageType::kPing, arrival.sender, {}, arrival.now);
    return;
  }
  const ReplOffset goal = has_no_data ? ReplOffset{} : arrival.packet.offset;
  if (!uses_.mf_state.bid().on_paused(goal, offered, arrival.now.mono))
    return elect_if_caught_up(arrival.now);
  needs_no_data_ = has_no_data;
  if (!asked) {
    uses_.decisions.decide(EventLevel::kWarning, "kOffered",
                           fmt::format("Master {} {} this replica.", topology_.node(arrival.sender).id.view(),
                                       has_no_data ? "has lost data and is handing over to"
                                                   : "is shutting down and handing over to"),
                           arrival.now);
  }
  if (has_no_data) return elect_if_caught_up(arrival.now);
  log(EventLevel::kWarning, fmt::format("Received replication offset for paused master manual failover: {}",
                                        arrival.packet.offset.value));
  elect_if_caught_up(arrival.now);
}

void ManualFailover::on_unpaused_primary(const Arrival& arrival) {
  if (arrival.packet.type != MessageType::kPing || self().primary != arrival.sender ||
      !uses_.mf_state.bid().on_unpaused())
    return;
  uses_.decisions.decide(EventLevel::kWarning, "kWithdrawn",
                         "Manual failover canceled: the master is no longer handing over to this replica.",
                         arrival.now);
  uses_.elections.stop();
}

}  // namespace skein::member
