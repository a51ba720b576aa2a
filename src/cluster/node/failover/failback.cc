#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "failback.h"
#include "links/heartbeats.h"
#include "manual_failover.h"
#include "state/decisions.h"
#include "state/manual_failover_state.h"
#include "state/shard_records.h"

#include <skein/cluster/gossip/hosts.h>
#include <skein/cluster/node/rules/host_balance.h>

namespace skein::member {

namespace {

constexpr std::uint64_t kTicksPerFailbackCheck = 5;
// How long the cluster must have been stable before a failback. After a planned restart, the delay only lets
// the other nodes hear that this one is ready. Otherwise it is longer, to keep primaries off a host that
// keeps failing.
constexpr milliseconds kStableAfterRestart{2000};
constexpr milliseconds kStableAfterFailure{60'000};
// A replica that lags for this long postpones its failback, so that other replicas can go first.
constexpr milliseconds kLongestCatchUp{30'000};

}  // namespace

void Failback::apply_location() {
  own_announcement().zone = settings_.availability_zone.substr(0, Placement::kMaxZone);
  own_announcement().host = settings_.host_name.substr(0, Placement::kMaxHost);
}

void Failback::restore(const SavedState& saved) {
  handed_over_to_ = saved.handed_over_to;
  was_replaced_ = saved.was_replaced;
  if (self().is_voter() && uses_.records.is_synchronous()) restarted_in_ = uses_.records.record()->id.shard;
}

// With synchronous replication, a primary that crashes is replaced even if it restarts at once. In Redis it
// would have kept its role, so it may fail back like a node that handed over.
void Failback::remember_replacement(MonoTime now) {
  if (!restarted_in_ || uses_.records.is_fenced()) return;
  const insync::ShardId shard = *restarted_in_;
  restarted_in_.reset();
  const insync::Record* record = uses_.records.record();
  if (settings_.sync_replication == SyncMode::kNo || self().primary.is_none() || record == nullptr ||
      record->id.shard != shard)
    return;
  handed_over_to_ = topology_.node(self().primary).id;
  was_replaced_ = true;
  followed_at_ = now;
  save_lazily();
}

// Records the handover for a later failback only if the new primary runs Skein. A failback must be cancelled
// if this node is marked FAIL while it is down, and Redis would not report that when this node returns.
void Failback::remember_handover(MonoTime now) {
  remember_replacement(now);
  const NodeId& successor = uses_.mf_state.successor();
  if (successor.is_none()) return;
  const NodeIndex index = topology_.find(successor);
  if (index.is_none() || !announced(index).is_skein()) return;
  handed_over_to_ = successor;
  was_replaced_ = false;
  handed_over_at_ = followed_at_ = now;
}

void Failback::forget_handover() {
  handed_over_to_ = {};
  save_lazily();
}

void Failback::review_handover(Now now) {
  if (handed_over_to_.is_none()) return;
  const NodeIndex successor = topology_.find(handed_over_to_);
  if (successor.is_none() || self().primary.is_none()) return forget_handover();
  if (health(kSelf).failed_at > handed_over_at_) {
    if (settings_.failback == FailbackMode::kRestart) {
      uses_.decisions.decide(
          EventLevel::kNotice, "kNoFailback",
          fmt::format(
              "This node was marked FAIL after its {}, so it stays a replica. Send it CLUSTER FAILOVER to make it the primary again",
              was_replaced_ ? "last run as primary" : "shutdown"),
          now);
    }
    return forget_handover();
  }
  if (self().primary == successor) {
    followed_at_ = now.mono;
    return;
  }
  // This node no longer replicates from the node that it handed over to. Cancel the failback if that node
  // still has slots (this node has changed shards), or became a replica without going down (an operator moved
  // the role). If that node went down, fail back from the new primary instead.
  const Node& node = topology_.node(successor);
  const bool went_down = !links(successor).can_send() || links(successor).out_lost > followed_at_;
  if (node.is_voter() || (node.is_replica() && !went_down)) return forget_handover();
  if (!went_down) return;
  handed_over_to_ = topology_.node(self().primary).id;
  save_lazily();
}

FailbackMode Failback::applicable_mode() const {
  if (settings_.failback == FailbackMode::kNo || settings_.replica_no_failover || self().primary.is_none())
    return FailbackMode::kNo;
  // A node that crashed may crash again, so it waits as long as under `cluster-failback yes`.
  if (topology_.node(self().primary).id == handed_over_to_)
    return was_replaced_ ? FailbackMode::kYes : FailbackMode::kRestart;
  return settings_.failback == FailbackMode::kYes ? FailbackMode::kYes : FailbackMode::kNo;
}

bool Failback::is_in_sync() const {
  return data_.primary_link_up && data_.is_whole && !data_.awaits_full_sync && !data_.lacks_writes &&
         uses_.reports.is_healthy(self().id) && conditions_.obstacle_of(kSelf) == Obstacle::kNone;
}

// Returns whether the topology is unchanged since the last call, all primaries are reachable and no slot is
// being moved. Failed nodes without slots are ignored, because they could prevent failback forever.
bool Failback::is_cluster_stable() {
  bool is_stable = std::exchange(stable_revision_, topology_.revision()) == topology_.revision() &&
                   shared_.state == ClusterState::kOk && topology_.census().failed_owners == 0 &&
                   !uses_.mf_state.has_bid();
  each_other([&](NodeIndex index) {
    is_stable = is_stable && (!topology_.node(index).is_suspected() || conditions_.is_gone(index));
    if (!topology_.node(index).is_voter()) return;
    const NodeLinks& link = links(index);
    is_stable = is_stable && link.accepts_connections() && !link.in.is_none() && link.open_slots.empty();
  });
  return is_stable;
}

// Chooses the replica that fails back next. Replicas that are ready under `cluster-failback restart` are
// always considered, and those under `yes` only if `widest` is kYes.
std::optional<NodeId> Failback::choose_replica(FailbackMode widest) const {
  const HostNames hosts(topology_, health_);
  PrimariesByHost by_domain;
  PrimariesByHost by_host;
  std::vector<RoleMove> domain_moves;
  std::vector<RoleMove> host_moves;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (!node.is_voter()) return;
    ++by_domain[hosts.domain_of(index)];
    ++by_host[hosts.of(index)];
  });
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    const FailbackMode mode = announced(index).failback;
    if (mode == FailbackMode::kNo || mode > widest || conditions_.is_gone(index) || hosts.of(index).empty())
      return;
    if (node.primary.is_none() || !topology_.node(node.primary).is_voter()) return;
    const RoleMove domain{node.id, hosts.domain_of(node.primary), hosts.domain_of(index)};
    const RoleMove host{node.id, hosts.of(node.primary), hosts.of(index)};
    domain_moves.push_back(domain);
    // Zones come first, so a move between them must keep their balance and improve that of the hosts by
    // itself.
    if (domain.from == domain.to ||
        (by_domain[domain.from] > by_domain[domain.to] && by_host[host.from] >= by_host[host.to] + 2))
      host_moves.push_back(host);
  });
  const auto chosen = choose_failback(by_domain, domain_moves);
  return chosen ? chosen : choose_failback(by_host, host_moves);
}

void Failback::on_tick(Now now) {
  if (!uses_.mf_state.successor().is_none()) return;
  review_handover(now);
  if (shared_.ticks % kTicksPerFailbackCheck != 0) return;
  state_ = advance(now);
  announce(now);
}

Failback::State Failback::advance(Now now) {
  if (applicable_mode() == FailbackMode::kNo) {
    stable_since_ = chosen_since_ = now.mono;
    backoff_.reset();
    return State::kNone;
  }
  if (state_ == State::kInProgress)
    return uses_.mf_state.has_bid() ? state_ : back_off("the manual failover did not complete", now);
  if (!is_cluster_stable() || !is_in_sync()) stable_since_ = now.mono;
  if (now.mono < backoff_.retry_at()) return State::kBackoff;
  if (!is_in_sync()) return State::kSyncing;

  const auto restarted = choose_replica(FailbackMode::kRestart);
  const auto chosen = restarted ? restarted : choose_replica(FailbackMode::kYes);
  if (chosen != self().id) {
    chosen_since_ = now.mono;
    const bool has_announced = announced(kSelf).failback != FailbackMode::kNo;
    return chosen || !has_announced ? State::kWaiting : State::kBalanced;
  }
  const MonoTime due = std::max(chosen_since_ + kStableAfterRestart,
                                stable_since_ + (restarted ? kStableAfterRestart : kStableAfterFailure));
  const NodeIndex primary = self().primary;
  if (now.mono < due || health(primary).ping_pending() || data_.offset < health(primary).offset) {
    if (now.mono > due + kLongestCatchUp) return back_off("this replica lags behind its primary", now);
    // Ping the primary, because its PONG carries the offset that this replica must have reached at the next
    // check.
    if (links(primary).can_send() && !health(primary).ping_pending()) uses_.heartbeats.ping(primary, now);
    return State::kWaiting;
  }
  uses_.decisions.decide(
      EventLevel::kNotice, "kFailback",
      fmt::format(
          "Starting a manual failover from {} to even out the primaries across hosts. Set cluster-failback to no to keep roles where they are",
          name_node(topology_.node(primary))),
      now);
  uses_.manual_failover.request_failover(now);
  return State::kInProgress;
}

Failback::State Failback::back_off(std::string_view reason, Now now) {
  const seconds delay = backoff_.on_failure(now.mono);
  uses_.decisions.decide(
      EventLevel::kWarning, "kFailbackPostponed",
      fmt::format(
          "Failback is postponed by {} s because {}. The primaries stay unevenly spread; CLUSTER FAILOVER here retries at once",
          delay.count(), reason),
      now);
  return State::kBackoff;
}

// Announces a change in this node's readiness to fail back. Only replicas choose who fails back, so only they
// are notified before the next heartbeat.
void Failback::announce(Now now) {
  const bool is_ready = state_ != State::kSyncing && state_ != State::kBackoff;
  const FailbackMode mode = is_ready ? applicable_mode() : FailbackMode::kNo;
  if (std::exchange(own_announcement().failback, mode) == mode) return;
  each_other([&](NodeIndex index) {
    if (topology_.node(index).is_replica() && announced(index).is_skein() && links(index).can_send())
      uses_.heartbeats.send_gossip(MessageType::kPing, index, {}, now);
  });
}

std::string_view Failback::state_name() const {
  if (applicable_mode() == FailbackMode::kNo) return "none";
  switch (state_) {
    case State::kNone:  // The first check is still to come.
    case State::kSyncing: return is_flaw(conditions_.obstacle_of(kSelf)) ? "unfit" : "syncing";
    case State::kBalanced: return "balanced";
    case State::kWaiting: return "waiting";
    case State::kInProgress: return "in-progress";
    case State::kBackoff: return "backoff";
  }
  return "";
}

}  // namespace skein::member
