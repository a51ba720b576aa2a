// Activates and ends the restart guard, which lets a replica take over from a primary that restarted empty.
// failover_offers.cc has the steps after the primary rejoins the cluster bus.
//
// At first the primary is silent: it sends no packet under its own ID (heartbeats.h). It pings the known
// nodes anonymously instead, and so learns who owns its slots even if they cannot connect to it. Clients are
// refused until the guard ends (state_tracker.h).
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include <skein/cluster/node/doctor/doctor.h>

#include "links/heartbeats.h"
#include "links/links.h"
#include "restart_guard.h"
#include "slots/slot_moves.h"
#include "state/decisions.h"
#include "state/guard_state.h"
#include "state/shard_records.h"

namespace skein::member {

void RestartGuard::follow_record(Now now) {
  if (!uses_.records.is_on()) {
    if (!std::exchange(is_deferred_, false)) return;
    if (const auto position = uses_.records.loaded_position()) return compare_data(*position, now);
    if (keys_.total_keys() == 0) on_empty_start(now);
    return;
  }
  const bool is_running = uses_.guard_state.is_active() || uses_.guard_state.has_position();
  if (is_running) end_guard(CautionVerdict::kHoldBack, now);
  is_deferred_ = (is_deferred_ || is_running) && uses_.records.is_fenced();
}

void RestartGuard::on_empty_start(Now now) {
  has_loaded_ = true;
  is_deferred_ = uses_.records.is_on();
  if (is_deferred_) return;
  const bool has_something_to_lose = self().is_voter() || uses_.moves.has_only_arrived_keys();
  if (!has_something_to_lose || uses_.guard_state.is_active()) return;
  std::vector<NodeId> candidates;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (may_be_of_shard(index)) candidates.push_back(node.id);
  });
  if (candidates.empty()) return;
  uses_.decisions.decide(
      EventLevel::kWarning, name_of(CautionVerdict::kHoldBack),
      fmt::format(
          "This primary owns slots but starts without data, and {} other node(s) may have the data. Refusing clients and full syncs while waiting for one of them to take over",
          candidates.size()),
      now);
  uses_.guard_state.start().begin(std::move(candidates), now.mono);
  reports_.clear();
  offered_to_ = {};
  copies_from_ = {};
  compared_at_ = logged_at_ = now.mono;
}

// Returns whether the node may be the primary that this node replaced just before restarting. That node has
// all the data, although nodes.conf does not list it as a replica yet. A node with epoch 0 is taken to be new
// unless it has failed, since one primary of a manually created cluster also has epoch 0. Other primaries
// without slots match too, but their heartbeats soon rule them out.
bool RestartGuard::may_be_predecessor(NodeIndex index) const {
  const Node& node = topology_.node(index);
  const bool is_new = node.config_epoch == Epoch{} && !node.has_failed();
  return index != kSelf && node.is_primary() && node.slot_count == 0 && !is_new &&
         node.config_epoch < self().config_epoch;
}

// Returns whether the node is, or may soon become, a replica of this node. That includes sub-replicas, the
// primary that this node replaced, and that primary's replicas.
bool RestartGuard::may_be_of_shard(NodeIndex index) const {
  if (index == kSelf) return false;
  // The walk is bounded because stale heartbeats can make the replica-of relation cyclic.
  for (std::size_t steps = 0; steps < topology_.index_limit() && !index.is_none(); ++steps) {
    if (index == kSelf || may_be_predecessor(index)) return true;
    index = topology_.node(index).primary;
  }
  return false;
}

std::vector<FormerReplica> RestartGuard::former_replicas(Now now) const {
  const auto was_heard = [&](NodeIndex index) {
    return health_.at(index).data_received >= uses_.guard_state.start().begun_at();
  };
  const auto stays_primary = [&](NodeIndex index) {
    return !index.is_none() && was_heard(index) && topology_.node(index).is_primary() &&
           links(index).claim_stamp != 0;
  };
  std::vector<FormerReplica> known;
  const auto add = [&](NodeIndex index) {
    const Node& node = topology_.node(index);
    const auto report = std::find_if(reports_.begin(), reports_.end(),
                                     [&](const Report& replica) { return replica.replica == node.id; });
    const NodeHealth& heard = health_.at(index);
    known.push_back({.index = index,
                     .was_heard = was_heard(index),
                     .answers = was_heard(index) && now.mono - heard.data_received <= settings_.node_timeout,
                     .still_follows = node.is_replica() && node.primary == kSelf,
                     .may_stand = !node.flags.has(NodeFlag::kNoFailover),
                     .takes_offers = settings_.mark_packets && heard.marks_packets,
                     .has_left = stays_primary(node.is_primary() ? index : node.primary),
                     .offset = heard.offset,
                     .held = report == reports_.end() ? std::nullopt : report->held,
                     .refusals = report == reports_.end() ? 0 : report->refusals});
  };
  for (const NodeId& id : uses_.guard_state.start().replicas()) {
    if (const NodeIndex index = topology_.find(id); !index.is_none()) add(index);
  }
  // Also include replicas that attached after the guard was activated, if they have reported on their data.
  for (const Report& report : reports_) {
    if (uses_.guard_state.has_old_data() && !report.is_ahead) continue;
    const auto& named = uses_.guard_state.start().replicas();
    const bool is_new = std::find(named.begin(), named.end(), report.replica) == named.end();
    if (const NodeIndex index = topology_.find(report.replica); is_new && !index.is_none()) add(index);
  }
  return known;
}

CautiousStart::Situation RestartGuard::situation(std::span<const FormerReplica> known, Now now) const {
  const Census& all = topology_.census();
  const std::size_t needed = all.voters / 2 + 1;
  const std::size_t own = self().is_voter() ? 1 : 0;
  const bool may_stand =
      std::any_of(known.begin(), known.end(), [](const FormerReplica& replica) { return replica.may_stand; });
  return {.has_place = self().is_voter() || uses_.moves.has_only_arrived_keys(),
          .has_majority = all.reachable_voters >= needed,
          .has_electors = may_stand && all.reachable_voters >= needed + own,
          .has_copied = has_copied(),
          .now = now.mono,
          .node_timeout = settings_.node_timeout};
}

void RestartGuard::update(Now now) {
  const MonoTime previous = std::exchange(updated_at_, now.mono);
  if (!uses_.guard_state.is_active()) return update_comparison(now);
  // After a stall, the replicas look silent only because their packets have not been read yet.
  constexpr seconds kStall{1};
  const nanoseconds gap = now.mono - std::max(previous, uses_.guard_state.start().begun_at());
  if (gap > kStall) uses_.guard_state.start().on_stall(gap - kStall);
  const std::vector<FormerReplica> known = former_replicas(now);
  const CautionVerdict verdict = uses_.guard_state.start().judge(situation(known, now), known);
  switch (verdict) {
    case CautionVerdict::kHoldBack:
      if (!uses_.guard_state.is_silent()) offer_failover(known, now);
      return log_waiting(known, now);
    case CautionVerdict::kSpeakAgain:
      uses_.decisions.decide(
          EventLevel::kNotice, name_of(verdict),
          "Not waiting any longer for an automatic failover: rejoining the cluster bus to ask a replica with data to take over. Clients are still refused",
          now);
      return rejoin_bus(now);
    case CautionVerdict::kReplaced:
      // This node becomes a replica of the new owner only after nodes.conf is saved. Keep the guard until
      // then, or a replica could still full-sync from this node.
      if (outbox_.has_barrier()) return;
      break;
    case CautionVerdict::kNobodyHasData:
    case CautionVerdict::kCopied:
    case CautionVerdict::kTimeIsOver: break;
  }
  end_guard(verdict, now);
}

void RestartGuard::rejoin_bus(Now now) {
  uses_.guard_state.start().speak_again();
  rejoined_at_ = now.mono;
  each_other([&](NodeIndex index) {
    // Close the link so that a reply to an anonymous ping is not mistaken for a reply to a regular one.
    uses_.bus_links.close_out_link(index, now.mono);
    // Answer the peer's outstanding ping, which it will not repeat while it receives any traffic from this
    // node.
    uses_.heartbeats.send_heartbeat(MessageType::kPong, links(index).in, index, now);
  });
}

void RestartGuard::end_guard(CautionVerdict verdict, Now now) {
  const bool was_silent = uses_.guard_state.is_silent();
  const bool was_old = uses_.guard_state.has_old_data();
  uses_.guard_state.start().end();
  uses_.guard_state.set_position(std::nullopt);
  copies_from_ = {};
  if (was_silent) rejoin_bus(now);
  const auto say = [&](EventLevel level, std::string text) {
    uses_.decisions.decide(level, name_of(verdict), std::move(text), now);
  };
  switch (verdict) {
    case CautionVerdict::kHoldBack:
    case CautionVerdict::kSpeakAgain: return;
    case CautionVerdict::kReplaced:
      return say(EventLevel::kNotice,
                 fmt::format("Another node has taken over the slots of this node, which started {}",
                             was_old ? "with old data" : "without data"));
    case CautionVerdict::kNobodyHasData:
      return say(
          EventLevel::kNotice,
          was_old
              ? "No replica has newer data than this node any more, so this node starts serving its slots"
              : "This node started without data and its replicas have none either, so it starts serving its slots");
    case CautionVerdict::kCopied:
      return say(EventLevel::kNotice,
                 "This node has restored its lost data from a replica and starts serving its slots");
    case CautionVerdict::kTimeIsOver:
      if (was_old) return say(EventLevel::kWarning, old_data_warning());
      return say(
          EventLevel::kWarning,
          fmt::format(
              "This node started without data, and no replica with data responded within {} ms: it now serves its slots EMPTY. A replica that returns will resync and lose its data. To keep that data, stop this node before starting the replica",
              CautiousStart::longest_wait(settings_.node_timeout).count()));
  }
}

}  // namespace skein::member
