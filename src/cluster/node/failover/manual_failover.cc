#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include <skein/base/text.h>
#include <skein/cluster/node/doctor/doctor.h>
#include <skein/cluster/topology/slot_ranges.h>

#include "elections/elections.h"
#include "elections/roles.h"
#include "failover/manual_failover.h"
#include "failover/promotion.h"
#include "failover/write_lease.h"
#include "links/heartbeats.h"
#include "links/links.h"
#include "restart_guard/restart_guard.h"
#include "state/datasets.h"
#include "state/decisions.h"
#include "state/epochs.h"
#include "state/guard_state.h"
#include "state/manual_failover_state.h"
#include "state/shard_records.h"
#include "sync/in_sync_set.h"

namespace skein::member {

namespace {

// The longest that MFSTART or a shutdown handover is delayed while newly joined nodes connect. This leaves
// most of the manual failover timeout for the failover itself.
constexpr milliseconds kLongestJoinWait{2000};
constexpr milliseconds kMaxOfferAge{2000};

Error refusal(std::string_view text) { return Error("ERR " + std::string(text)); }

}  // namespace

Result<void> ManualFailover::failover(Args options, Now now) {
  bool force = false;
  bool takeover = false;
  if (!options.empty()) {
    takeover = equals_ignore_case(options[0], "takeover");
    force = takeover || equals_ignore_case(options[0], "force");
    if (!force || options.size() > 1) return refusal("syntax error");
  }
  if (takeover && self().is_primary() && uses_.in_sync.is_stuck(now.mono)) {
    override_record(now);
    return {};
  }
  if (takeover && self().is_primary() && uses_.guard.stop_waiting(now)) return {};
  if (self().is_primary()) return refusal("You should send CLUSTER FAILOVER to a replica");
  if (self().primary.is_none()) return refusal("I'm a replica but my master is unknown to me");
  if (force && !takeover && uses_.records.is_on() && !uses_.records.is_member()) {
    return refusal(
        "This replica is not in the in-sync set and may lack acknowledged writes. Use a replica that is in sync, or CLUSTER FAILOVER TAKEOVER to accept the loss");
  }
  if (!force && is_primary_down())
    return refusal("Master is down or failed, please use CLUSTER FAILOVER FORCE");
  // Refuse to promote an empty replica if another has the data, because that one would resync and lose it.
  const NodeIndex sibling = uses_.datasets.sibling_with_data();
  const bool was_in_sync = data_.offset.value != 0 && data_age_.at(now.mono) != milliseconds::max();
  const bool has_nothing = !was_in_sync && !uses_.records.is_member() && !uses_.guard_state.has_shard_data();
  if (force && has_nothing && !sibling.is_none()) {
    return refusal(fmt::format(
        "This replica has none of its master's data, but replica {} has it. Send CLUSTER FAILOVER to that replica",
        name_node(topology_.node(sibling))));
  }

  uses_.mf_state.bid().end();
  uses_.elections.stop();
  if (takeover) {
    uses_.decisions.decide(EventLevel::kWarning, "kTakeover", "Taking over the master (user request).", now);
    // Having the highest epoch is not enough, because a restarted replica has loaded its primary's epoch.
    uses_.epochs.bump_epoch();
    if (uses_.records.is_in_use()) uses_.records.join_shard_of_primary();
    if (uses_.records.newest() != nullptr) override_record(now);
    uses_.promotion.replace_primary(std::nullopt, now);
  } else if (force) {
    uses_.decisions.decide(EventLevel::kWarning, "kForced", "Forced failover user request accepted.", now);
    uses_.mf_state.bid().force(now.mono);
    uses_.elections.run_election(now);
  } else {
    uses_.decisions.decide(EventLevel::kWarning, "kRequested", "Manual failover user request accepted.", now);
    request_failover(now);
  }
  return {};
}

// Bus links are opened at the next tick, so replication can be up while there is none.
bool ManualFailover::is_primary_down() const {
  if (topology_.node(self().primary).has_failed()) return true;
  const NodeLinks& link = links(self().primary);
  const bool replicates = data_.primary_link_up && data_.primary_silence < settings_.node_timeout;
  return link.sending().is_none() && link.out_created != MonoTime{} && !replicates;
}

void ManualFailover::override_record(Now now) {
  auto claim = uses_.records.is_on() ? uses_.own_claim.successor_claim() : std::nullopt;
  if (claim) {
    // This node's record may be outdated, so it also keeps the slots that its shard has announced.
    claim->slots = claim->slots | topology_.slots_of(self().is_primary() ? kSelf : self().primary);
    claim->epoch = std::max(self().config_epoch, uses_.records.record()->claim->epoch);
  }
  uses_.records.begin_series(uses_.records.is_on(), claim);
  if (!uses_.records.is_on()) return;
  uses_.decisions.decide(
      EventLevel::kWarning, "kSyncOverride",
      "TAKEOVER overrides synchronous replication: this node is now the only member of the in-sync set. Acknowledged writes that it lacks are lost",
      now);
}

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
    if (!is_new(index) || link.out.is_none() || node.is_suspected() || node.has_failed()) return;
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
  choose_handover_target(now);
  if (uses_.mf_state.bid().expire(now.mono)) {
    uses_.decisions.decide(EventLevel::kWarning, "kTimedOut", "Manual failover timed out.", now);
    uses_.elections.stop();
  }
  reopen_late_link(now.mono);
  send_request(now);
  elect_if_caught_up(now);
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

// On the replica, starts the election once replication has caught up with the paused primary.
void ManualFailover::elect_if_caught_up(Now now) {
  if (self().primary.is_none() || !uses_.mf_state.bid().is_catching_up()) return;
  // The link can still lead to an earlier process of the primary, whose stream has other writes.
  if ((needs_no_data_ || (data_.primary_link_up && uses_.datasets.is_prefix_of_primary())) &&
      uses_.mf_state.bid().on_processed(data_.offset)) {
    uses_.decisions.decide(EventLevel::kWarning, "kCaughtUp",
                           "All master replication stream processed, manual failover can start.", now);
    uses_.elections.stop();
    uses_.elections.run_election(now);
  }
}

void ManualFailover::on_mfstart(const Arrival& arrival) {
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
void ManualFailover::send_paused(MonoTime now) {
  const NodeIndex replica = uses_.mf_state.yield().replica();
  if (replica.is_none() || !uses_.mf_state.yield().is_paused_towards(replica) || !links(replica).can_send())
    return;
  uses_.heartbeats.send_gossip(MessageType::kPing, replica, {}, {now, {}});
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

void ManualFailover::on_data(Now now) {
  // Replies that are still held at the failover would be lost, so the replica is told only after their
  // commit.
  if (!uses_.in_sync.has_pending_commits() && uses_.mf_state.yield().on_data()) send_paused(now.mono);
  update(now);
}

bool ManualFailover::wants_data() const {
  return uses_.mf_state.bid().is_catching_up() || uses_.mf_state.yield().is_pausing();
}

void ManualFailover::begin_handover(Now now, std::span<const AcknowledgedOffset> acknowledged) {
  if (uses_.mf_state.yield().is_handover() || !uses_.mf_state.successor().is_none()) return;
  pending_handover_ =
      PendingHandover{{acknowledged.begin(), acknowledged.end()}, now.mono + kLongestJoinWait};
  choose_handover_target(now);
}

// A replica that has just started can be in sync before its bus link is up and its role is known here.
bool ManualFailover::may_get_eligible_replica(std::span<const AcknowledgedOffset> acknowledged) const {
  const auto synced =
      std::ranges::count_if(acknowledged, [](const auto& one) { return one.offset.value > 0; });
  const auto excluded = std::ranges::count_if(topology_.replicas_of(kSelf), [&](NodeIndex index) {
    return links(index).can_send() && topology_.node(index).flags.has(NodeFlag::kNoFailover);
  });
  return self().is_voter() && synced > excluded;
}

void ManualFailover::choose_handover_target(Now now) {
  if (!pending_handover_) return;
  const auto& [acknowledged, deadline] = *pending_handover_;
  std::vector<ReplicaFacts> replicas;
  for (const NodeIndex index : topology_.replicas_of(kSelf)) {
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
    replicas.push_back({index, is_reachable_candidate(shared_, index), health(index).marks_packets, rank,
                        health(index).disk_fails});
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
    uses_.decisions.decide(
        EventLevel::kNotice, name_of(choice.verdict),
        fmt::format("No failover before shutdown: this node hands over to nobody because {}", why), now);
    outbox_.push(HandoverEnded{false, std::move(why), {}});
  };
  switch (choice.verdict) {
    case HandoverVerdict::kNoSlots: return end("it owns no slots");
    case HandoverVerdict::kNoReplica:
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

void ManualFailover::abandon_handover(Now now) {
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
