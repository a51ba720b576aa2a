// A primary that has lost data and rejoined the cluster bus asks its replicas what data they have, and offers
// the primary role to the best one.
//
// The offer is a manual failover (rules/takeover.h) without the catch-up step: the replica requests votes
// that are granted although the primary is up. The primary makes an offer only while it holds its write
// lease, which proves that it has not been replaced.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include <skein/cluster/node/doctor/doctor.h>

#include "links/heartbeats.h"
#include "restart_guard.h"
#include "state/decisions.h"
#include "state/guard_state.h"
#include "state/manual_failover_state.h"

namespace skein::member {

namespace {

// The interval between the pings that ask replicas what data they have.
constexpr milliseconds kReportInterval{500};
// If a replica has not described its data within this time, it is assumed to run Redis or an older Skein. To
// promote such a replica, this node sends it CLUSTER FAILOVER over a client connection.
constexpr milliseconds kReportTimeout{2000};
// The pause between failover offers is long enough for the replica to recognize the next offer as a new one
// (rules/takeover.cc). The jitter keeps the offers of several primaries from colliding repeatedly.
constexpr milliseconds kOfferPause{1200};
constexpr std::uint64_t kOfferJitterMs = 1500;
// Each failover offer that a replica ignores lengthens the pause by kOfferPause, up to 30 s. A replica that
// will not start an election usually needs an operator's attention.
constexpr int kMaxOfferPauses = 25;
constexpr seconds kWaitLogInterval{60};

}  // namespace

void RestartGuard::learn_held_data(const Arrival& arrival) {
  const std::optional<HeldData>& held = arrival.packet.held_data;
  const NodeId& sender = topology_.node(arrival.sender).id;
  uses_.guard_state.learn_loss(arrival);
  if (!held || held->is_lost || topology_.node(arrival.sender).primary != kSelf) return;
  if (!uses_.guard_state.is_active() && !uses_.guard_state.has_position()) return;
  // While this node is still comparing datasets, use only PONGs, in which replicas answer whether they have
  // newer data. A replica's PING may be a reaction to what this node sent before it restarted.
  if (!uses_.guard_state.is_active() && arrival.packet.type != MessageType::kPong) return;
  Report& report = report_of(sender);
  report.held = held;
  if (arrival.packet.type != MessageType::kPong) return;
  const bool had_compared = std::exchange(report.has_compared, !held->is_loading);
  report.position = arrival.packet.data_position;
  if (!held->is_ahead) return;
  if (!lacks_writes_of(report.position, uses_.guard_state.position())) {
    report.is_ahead = true;
  } else if (!had_compared) {
    log(EventLevel::kWarning,
        fmt::format(
            "Replica {} has a higher replication offset, but lacks writes that this node accepted after an earlier restart. It will resync and lose the writes that only it has",
            name_node(topology_.node(arrival.sender))));
  }
}

bool RestartGuard::lacks_writes_of(const std::optional<DataPosition>& position,
                                   const std::optional<DataPosition>& other) const {
  return position && other && served_ids_.has_writes_after(position->history, other->history, other->offset);
}

// Returns the replicas in `known` that have not diverged. A replica has diverged if it lacks writes that this
// primary accepted after an earlier restart and that another replica has.
std::vector<FormerReplica> RestartGuard::without_diverged(std::span<const FormerReplica> known) const {
  const auto position_of = [&](const FormerReplica& replica) {
    const auto report = std::ranges::find(reports_, topology_.node(replica.index).id, &Report::replica);
    return report != reports_.end() && report->held && report->held->is_whole ? report->position
                                                                              : std::nullopt;
  };
  std::vector<FormerReplica> candidates(known.begin(), known.end());
  std::erase_if(candidates, [&](const FormerReplica& replica) {
    return std::ranges::any_of(known, [&](const FormerReplica& other) {
      return has_data(other) && other.refusals == 0 &&
             lacks_writes_of(position_of(replica), position_of(other));
    });
  });
  return candidates;
}

RestartGuard::Report& RestartGuard::report_of(const NodeId& replica) {
  const auto found = std::find_if(reports_.begin(), reports_.end(),
                                  [&](const Report& report) { return report.replica == replica; });
  return found != reports_.end() ? *found : reports_.emplace_back(Report{.replica = replica, .held = {}});
}

void RestartGuard::ask_replicas(Now now) {
  if (now.mono - asked_at_ < kReportInterval) return;
  asked_at_ = now.mono;
  for (const NodeIndex index : topology_.replicas_of(kSelf)) {
    if (!links(index).can_send()) continue;
    if (uses_.guard_state.position_for(index)) first_asked_.try_emplace(topology_.node(index).id, now.mono);
    uses_.heartbeats.ping(index, now);
  }
}

// Schedules the next failover offer after one has failed. If the replica requested votes and lost, that does
// not count as a refusal, because it may win next time.
void RestartGuard::note_refusal(Now now) {
  if (offered_to_.is_none()) return;
  Report& report = report_of(offered_to_);
  if (!uses_.mf_state.has_asked_for_votes()) ++report.refusals;
  offered_to_ = {};
  next_offer_ = now.mono + kOfferPause * std::min(1 + report.refusals, kMaxOfferPauses) +
                milliseconds{static_cast<std::int64_t>(random_.below(kOfferJitterMs))};
}

bool RestartGuard::may_yield_to(NodeIndex replica) const {
  return !uses_.guard_state.is_active() || topology_.node(replica).id == offered_to_;
}

NodeIndex RestartGuard::copies_from() const {
  return copies_from_.is_none() ? kNoNode : topology_.find(copies_from_);
}

// Returns whether the sync from the replica is complete. The server reports a finite `primary_silence` only
// while this node is replicating.
bool RestartGuard::has_copied() const {
  return !copies_from_.is_none() && data_.primary_link_up && data_.is_whole &&
         data_.primary_silence != milliseconds::max();
}

void RestartGuard::copy_from(const FormerReplica& replica, Now now) {
  const Node& node = topology_.node(replica.index);
  copies_from_ = node.id;
  uses_.decisions.decide(
      EventLevel::kNotice, "kCopy",
      fmt::format(
          "Restoring this node's lost data with a full sync from replica {}, which cannot take over because cluster-replica-no-failover is set",
          name_node(node)),
      now);
}

// Abandons the sync if the source replica is gone, so that another one can supply the data or take over.
void RestartGuard::update_restore(std::span<const FormerReplica> known, Now now) {
  const auto source = std::find_if(known.begin(), known.end(), [&](const FormerReplica& replica) {
    return topology_.node(replica.index).id == copies_from_;
  });
  if (source != known.end() && has_data(*source)) return;
  copies_from_ = {};
  next_offer_ = now.mono + kOfferPause;
}

void RestartGuard::offer_failover(std::span<const FormerReplica> known, Now now) {
  ask_replicas(now);
  if (!copies_from_.is_none()) return update_restore(known, now);
  if (uses_.mf_state.is_yielding()) return;
  note_refusal(now);
  if (now.mono < next_offer_ || !lease_.is_good(now.mono)) return;
  // Wait for replicas that have yet to answer or finish loading, because they may have newer data than those
  // that have answered.
  if (uses_.guard_state.has_old_data() ? waits_for_answers(now.mono) : waits_for_load(now.mono)) return;
  const std::vector<FormerReplica> candidates = without_diverged(known);
  const FormerReplica* best = choose_heir(candidates);
  if (best == nullptr || !links(best->index).can_send()) return;
  const bool reported = best->held.has_value();
  if (!reported && now.mono - rejoined_at_ < kReportTimeout) return;
  // If the candidate loaded its data from disk, wait for replicas that are still starting: theirs may be
  // newer. If this node restarted from an old save, `known` lists only replicas that have answered, so look
  // for the others in the topology.
  const bool misses_replica =
      uses_.guard_state.has_old_data() &&
      std::ranges::any_of(topology_.replicas_of(kSelf), [&](NodeIndex replica) {
        return health_.at(replica).data_received <= shared_.started && !topology_.node(replica).has_failed();
      });
  const bool is_certain = !reported || best->held->is_current ||
                          (!misses_replica && std::ranges::all_of(known, &FormerReplica::was_heard));
  if (!is_certain &&
      now.mono - uses_.guard_state.start().begun_at() < CautiousStart::longest_wait(settings_.node_timeout)) {
    if (logged_at_ > rejoined_at_) return;
    logged_at_ = now.mono;
    return uses_.decisions.decide(
        EventLevel::kWarning, name_of(CautionVerdict::kHoldBack),
        "Delaying the handover, because a replica that has not responded may have the newest data file. Start that replica, or wait for it to time out",
        now);
  }
  if (!best->may_stand) {
    // This replica cannot be promoted, so copy its data instead, but only if it has described that data.
    // Redis and older Skein replicas do not, and they refuse a full sync while the link to their primary is
    // down.
    if (reported) copy_from(*best, now);
    return;
  }
  const Node& node = topology_.node(best->index);
  uses_.decisions.decide(EventLevel::kNotice, "kOfferPlace",
                         fmt::format("Asking replica {} to take over, because this node has lost data",
                                     name_node(node)),
                         now);
  offered_to_ = node.id;
  uses_.mf_state.offer_failover(best->index, now);
  if (reported) return;
  const std::uint16_t port = node.address.port_for(settings_.replication_port_kind());
  outbox_.push(AskToTakeOver{node.id, node.address.ip, port});
}

// Periodically logs why clients are still refused and what the operator can do about it.
void RestartGuard::log_waiting(std::span<const FormerReplica> known, Now now) {
  const milliseconds longest = CautiousStart::longest_wait(settings_.node_timeout);
  const bool is_loading = waits_for_load(now.mono);
  const bool is_new_cause = is_loading && logged_at_ <= rejoined_at_;
  if (!is_new_cause && now.mono - logged_at_ < std::max<nanoseconds>(longest, kWaitLogInterval)) return;
  logged_at_ = now.mono;
  if (is_loading)
    return uses_.decisions.decide(EventLevel::kWarning, name_of(CautionVerdict::kHoldBack), kLoadWarning,
                                  now);
  const auto with_data = std::find_if(known.begin(), known.end(), has_data);
  uses_.decisions.decide(
      EventLevel::kWarning, name_of(CautionVerdict::kHoldBack),
      with_data == known.end()
          ? std::string(
                "This node has lost data and is still refusing clients: too few primaries are reachable to determine whether it was replaced. Start the other primaries")
          : fmt::format(
                "This node has lost data and is still refusing clients: replica {} has the data but has not taken over. On that replica, run CLUSTER FAILOVER TAKEOVER to promote it, or CLUSTER RESET to discard the data",
                name_node(topology_.node(with_data->index))),
      now);
}

}  // namespace skein::member
