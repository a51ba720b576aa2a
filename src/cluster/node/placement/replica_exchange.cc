#include "replica_exchange.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/cluster/gossip/hosts.h>
#include <skein/cluster/node/types/names.h>
#include <skein/cluster/topology/placement_rule.h>

#include "elections/roles.h"
#include "links/heartbeats.h"
#include "members/forming.h"
#include "migration/migration_jobs.h"
#include "state/decisions.h"
#include "sync/in_sync_set.h"

namespace skein::member {

namespace {

constexpr std::uint64_t kTicksPerExchangeCheck = 5;
// An answer, and the release in it, counts for this long after its ping was sent.
constexpr seconds kExchangeAnswerLifetime{1};
// A move must have been due for this long. By then an earlier release has expired, and every answer that
// counts shows whether it was used.
constexpr seconds kExchangeMoveDelay = 2 * kExchangeAnswerLifetime;
// A shard's only replica goes back if the exchange exceeds one of these limits.
constexpr seconds kLongestExchangeStall{60};
constexpr std::chrono::hours kLongestExchange{1};

}  // namespace

std::vector<NodeIndex> ReplicaExchange::live_replicas(NodeIndex primary) const {
  std::vector<NodeIndex> replicas = topology_.replicas_of(primary);
  std::erase_if(replicas, [&](NodeIndex index) { return conditions_.is_gone(index); });
  return replicas;
}

// Returns whether this replica has the data of its current shard, however old.
bool ReplicaExchange::has_copy(MonoTime now) const { return data_age_.at(now) != milliseconds::max(); }

// An operator who sends CLUSTER REPLICATE may have further steps in mind, so the stable period starts again.
bool ReplicaExchange::was_just_reassigned(MonoTime now) const {
  const MonoTime since = health_.at(kSelf).follows_since;
  return since != moved_at_ && now - since < kExchangeMoveDelay;
}

ExchangeStatus::State ReplicaExchange::own_state(MonoTime now) const {
  if (data_.is_stopping && (is_on() || lent_at_)) return State::kStopping;
  if (!is_on()) return State::kOff;
  const bool is_migrating =
      uses_.migrations.is_busy() || !topology_.migrating().empty() || !topology_.importing().empty();
  const bool is_failing_over = uses_.mf_state.has_bid() || uses_.mf_state.is_yielding() ||
                               uses_.records.is_fenced() || (self().is_replica() && uses_.records.leads());
  if (is_migrating || is_failing_over || is_going_back_ || was_just_reassigned(now) ||
      shared_.state != ClusterState::kOk || data_.disk_fails || shared_.awaits_settings)
    return State::kBusy;
  if (self().is_voter()) return shard_state();
  if (self().is_primary()) {
    // An empty node that is configured for more shards than the cluster has is waiting for CLUSTER REBALANCE.
    const bool is_free = uses_.forming.is_unused_spare() && settings_.wish.shards <= topology_.voter_count();
    return is_free && !settings_.replica_no_failover ? State::kReady : State::kExcluded;
  }
  return has_copy(now) && data_.primary_link_up && !data_.awaits_full_sync && !data_.lacks_writes
             ? State::kReady
             : State::kSyncing;
}

// Rule X2.
ExchangeStatus::State ReplicaExchange::shard_state() const {
  const std::vector<NodeIndex> replicas = live_replicas(kSelf);
  const std::size_t connected = uses_.records.is_synchronous()
                                    ? uses_.in_sync.count_replicas_in_sync()
                                    : data_.replicas_in_sync.value_or(replicas.size());
  bool are_in_sync = connected >= replicas.size();
  for (const NodeIndex index : replicas) {
    if (conditions_.obstacle_of(index) >= skein::Obstacle::kForbidden) return State::kExcluded;
    are_in_sync = are_in_sync && announced(index).exchange.state == State::kReady;
  }
  return are_in_sync ? State::kReady : State::kSyncing;
}

void ReplicaExchange::announce(Now now) {
  ExchangeStatus status{.state = own_state(now.mono), .has_lent = lent_at_.has_value()};
  if (is_on()) {
    // Rules X4 and X8.
    const std::size_t for_writes = settings_.min_replicas_for_writes();
    const std::size_t for_backoff = now.mono < lending_backoff_.retry_at() ? 1 : 0;
    status.min_replicas =
        static_cast<std::uint8_t>(std::clamp<std::size_t>(for_writes, for_backoff, UINT8_MAX));
  }
  // The regular heartbeats suffice if there is nothing to repair, or if the cluster is down.
  if (std::exchange(own_announcement().exchange, status) == status ||
      (choice_.verdict == replica_exchange::Verdict::kBalanced && !lent_at_ &&
       !was_just_reassigned(now.mono)) ||
      shared_.state != ClusterState::kOk)
    return;
  each_other([&](NodeIndex index) {
    if (announced(index).is_skein() && links(index).can_send())
      uses_.heartbeats.send_gossip(MessageType::kPing, index, {}, now);
  });
}

// Rule X1.
void ReplicaExchange::watch_cluster(MonoTime now) {
  obstacle_ = {};
  std::size_t live = 0;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (node.in_handshake() || health_.at(index).hearsay || conditions_.is_gone(index)) return;
    ++live;
    State state = node.is_witness ? State::kReady : announced(index).exchange.state;
    if (index != kSelf && (node.is_flagged() || !links(index).accepts_connections()))
      state = State::kStopping;
    if (state < obstacle_.state && state != State::kExcluded) obstacle_ = {state, node.id};
    stable_since_ = std::max(stable_since_, links(index).out_lost);
  });
  const std::pair stamp(topology_.slots_revision(), live);
  if (std::exchange(stable_stamp_, stamp) != stamp || obstacle_.state < State::kSyncing) stable_since_ = now;
}

replica_exchange::Layout ReplicaExchange::read_layout() const {
  using replica_exchange::Copy;
  const std::vector<Location> locations = HostNames(topology_, health_).locations();
  const auto copy_at = [&](NodeIndex index) {
    return Copy{topology_.node(index).id, locations[index.value],
                announced(index).exchange.state == State::kReady};
  };
  const auto replicas_of = topology_.replicas_of_each();
  replica_exchange::Layout layout;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    const ExchangeStatus& status = announced(index).exchange;
    if (!node.is_primary() || node.has_failed() || conditions_.is_gone(index) ||
        status.state == State::kExcluded)
      return;
    if (!node.is_voter()) {
      if (status.state == State::kReady) layout.spares.push_back(copy_at(index));
      return;
    }
    replica_exchange::ShardCopies shard{copy_at(index), {}, status.min_replicas};
    for (const NodeIndex replica : replicas_of[index.value]) {
      if (!conditions_.is_gone(replica)) shard.replicas.push_back(copy_at(replica));
    }
    std::ranges::sort(shard.replicas, {}, &Copy::id);
    layout.shards.push_back(std::move(shard));
  });
  std::ranges::sort(layout.shards, {}, [](const auto& shard) { return shard.primary.id; });
  std::ranges::sort(layout.spares, {}, &Copy::id);
  return layout;
}

std::optional<replica_exchange::Move> ReplicaExchange::choose_due_move(MonoTime now) {
  if (!is_on()) {
    stable_since_ = now;
    return std::nullopt;
  }
  watch_cluster(now);
  if (auto layout = read_layout(); layout != layout_) {
    layout_ = std::move(layout);
    choice_ = replica_exchange::choose_move(layout_);
  }
  if (!choice_.move || announced(kSelf).exchange.state != State::kReady) return std::nullopt;
  // Rule X5.
  const NodeIndex target = topology_.find(choice_.move->to);
  const bool is_urgent = announced(target).exchange.has_lent && live_replicas(target).empty();
  const bool is_stable = obstacle_.state == State::kReady && now - stable_since_ >= kStableBeforeExchange;
  return is_urgent || is_stable ? choice_.move : std::nullopt;
}

void ReplicaExchange::on_tick(Now now) {
  const bool is_check_due = shared_.ticks % kTicksPerExchangeCheck == 0;
  if (is_check_due || data_.is_stopping) own_announcement().released_replica = {};
  if (!is_check_due) return;
  review_lending(now.mono);
  // Without these pings, a lent replica would notice a power loss of its former primary too late.
  if (const NodeIndex partner = topology_.find(shared_.exchange_partner); !partner.is_none())
    ping(partner, now);
  const std::optional<Move> way_back = review_departure(now.mono);
  is_going_back_ = way_back.has_value();
  announce(now);
  const std::optional<Move> move = way_back ? way_back : choose_due_move(now.mono);
  if (std::exchange(due_, move) != move) due_since_ = now.mono;
  if (way_back && departure_) return go_back(topology_.find(way_back->to), departure_->has_synced, now);
  if (move) return take_part(*move, now);
  // In a large cluster, the next regular heartbeat from the node that holds up a move can be minutes away.
  if (is_on() && choice_.move && obstacle_.state != State::kReady &&
      shared_.ticks % (4 * kTicksPerExchangeCheck) == 0)
    ping(topology_.find(obstacle_.node), now);
}

void ReplicaExchange::ping(NodeIndex index, Now now) {
  if (index != kSelf && links(index).can_send() && !health(index).ping_pending())
    uses_.heartbeats.ping(index, now);
}

// Pings the live nodes of a shard, and returns whether all have answered just now (rule X3).
bool ReplicaExchange::confirm_shard(NodeIndex primary, Now now) {
  std::vector<NodeIndex> nodes = live_replicas(primary);
  nodes.push_back(primary);
  std::erase(nodes, kSelf);
  bool have_answered = true;
  for (const NodeIndex index : nodes) {
    ping(index, now);
    have_answered = have_answered && links(index).can_send() &&
                    now.mono - lease_.answered(index) < kExchangeAnswerLifetime;
  }
  return have_answered;
}

void ReplicaExchange::take_part(const Move& move, Now now) {
  const NodeIndex mover = topology_.find(move.node);
  const NodeIndex source = topology_.node(mover).primary;
  const NodeIndex target = topology_.find(move.to);
  if (mover != kSelf && source != kSelf) return;
  const bool is_source_up = source.is_none() || confirm_shard(source, now);
  if (!confirm_shard(target, now) || !is_source_up || now.mono - due_since_ < kExchangeMoveDelay) return;
  const bool is_last = !source.is_none() && live_replicas(source).size() == 1;
  if (source == kSelf) {
    own_announcement().released_replica = move.node;
    if (is_last) {
      lent_at_ = now.mono;
      set_partner(move.node);
    }
    return announce(now);
  }
  if (!source.is_none() && announced(source).released_replica != self().id) return;
  std::string text = fmt::format(
      "Becoming a replica of {} to spread the copies of each shard across hosts (cluster-replica-exchange)",
      name_node(topology_.node(target)));
  if (is_last) {
    departure_ = Departure{topology_.node(source).id, now.mono, now.mono, data_age_};
    set_partner(departure_->origin);
    text += fmt::format(
        ". {} has no replica until this node has synced and another has moved there. A spare node would avoid that",
        name_node(topology_.node(source)));
  }
  uses_.decisions.decide(is_last ? EventLevel::kWarning : EventLevel::kNotice, "kReplicaExchange",
                         std::move(text), now);
  change_primary(target, now);
}

void ReplicaExchange::change_primary(NodeIndex primary, Now now) {
  uses_.roles.become_replica_of(primary, Successor::kStranger, now.mono);
  moved_at_ = health(kSelf).follows_since;
  due_.reset();
  announce(now);
}

void ReplicaExchange::set_partner(const NodeId& partner) {
  if (std::exchange(edit<ExchangeFacts>({}).exchange_partner, partner) != partner) save_lazily();
}

void ReplicaExchange::protect_former_shard(Now now) {
  if (shared_.exchange_partner.is_none()) return;
  const NodeIndex partner = topology_.find(shared_.exchange_partner);
  if (partner.is_none() || partner == kSelf) return set_partner({});
  if (self().is_primary()) {
    const bool has_replica = !lent_at_ && shared_.has_served && !live_replicas(kSelf).empty();
    if (has_replica || !self().is_voter()) set_partner({});
    return;
  }
  if (self().primary == partner || !topology_.node(partner).is_voter() || has_copy(now.mono) ||
      !data_.is_whole)
    return set_partner({});
  const NodeHealth& heard = health(partner);
  const bool is_silent = heard.ping_pending() && now.mono - heard.ping_sent > kExchangeMoveDelay;
  // Without a departure, this node has restarted.
  if (departure_ && links(partner).out_lost <= departure_->at && !is_silent) return;
  uses_.decisions.decide(
      EventLevel::kWarning, "kReplicaExchangeUndone",
      fmt::format("Becoming a replica of {} again, because this node may have the last copy of its data",
                  name_node(topology_.node(partner))),
      now);
  change_primary(partner, now);
  if (departure_) {
    data_age_ = departure_->data_age;
    data_age_.on_new_link();
  }
  departure_.reset();
  set_partner({});
}

// Ends this primary's wait once it has a replica again, and backs off if that replica is on its host (rule
// X8).
void ReplicaExchange::review_lending(MonoTime now) {
  if (!self().is_voter()) lent_at_.reset();
  if (!lent_at_ || now - *lent_at_ <= kExchangeMoveDelay) return;
  const std::vector<NodeIndex> replicas = live_replicas(kSelf);
  if (replicas.empty()) return;
  const HostNames hosts(topology_, health_);
  if (hosts.of(replicas.front()) != hosts.of(kSelf)) {
    lending_backoff_.reset();
  } else if (health(replicas.front()).follows_since > *lent_at_) {
    log(EventLevel::kWarning,
        fmt::format(
            "The exchange of replicas has left this shard on one host. This primary keeps its replica for {} s before it tries again",
            lending_backoff_.on_failure(now).count()));
  }
  lent_at_.reset();
}

// Returns the move back to this replica's former primary if that node must not wait any longer (rule X7).
std::optional<replica_exchange::Move> ReplicaExchange::review_departure(MonoTime now) {
  if (!departure_) return std::nullopt;
  Departure& departure = *departure_;
  const NodeIndex origin = topology_.find(departure.origin);
  if (origin.is_none() || !topology_.node(origin).is_voter() || !live_replicas(origin).empty() ||
      self().primary.is_none()) {
    set_partner({});
    departure_.reset();
    return std::nullopt;
  }
  // No replica can move to the former primary while it is down, so that time does not count as a stall.
  const bool is_origin_up = links(origin).can_send() && !topology_.node(origin).has_failed();
  departure.has_sync_failed = departure.has_sync_failed || !data_.sync_trouble.empty();
  const bool is_syncing = (data_.awaits_full_sync || data_.is_loading) && !departure.has_sync_failed;
  if (!is_origin_up || (!departure.has_synced && (is_syncing || has_copy(now)))) departure.progress_at = now;
  departure.has_synced = departure.has_synced || has_copy(now);
  const bool is_stalled =
      now - departure.progress_at > kLongestExchangeStall || now - departure.at > kLongestExchange;
  const bool is_called_back = !departure.has_synced && announced(origin).exchange.state == State::kStopping;
  if (!is_origin_up || (!is_stalled && !is_called_back)) return std::nullopt;
  return Move{self().id, departure.origin};
}

// A replica that has synced may be needed in its new shard by now. It needs no release, because its primary
// may no longer have the setting, but it has announced kBusy, so that no other replica gets one.
void ReplicaExchange::go_back(NodeIndex origin, bool has_synced, Now now) {
  if (has_synced) {
    const NodeIndex primary = self().primary;
    if (!confirm_shard(primary, now) || now.mono - due_since_ < 2 * kExchangeMoveDelay) return;
    const insync::Record* record = uses_.records.record();
    const auto others = std::ranges::count_if(live_replicas(primary), [&](NodeIndex index) {
      const State state = announced(index).exchange.state;
      const bool is_ready = state == State::kOff || state >= State::kExcluded;
      return index != kSelf && is_ready && health_.at(index).offset > DataStatus::kUnknownOffset &&
             (record == nullptr || record->find(topology_.node(index).id) != nullptr);
    });
    if (!placement::has_surplus(static_cast<std::size_t>(others) + 1, settings_.min_replicas_for_writes()) ||
        uses_.records.leads() || uses_.mf_state.has_bid() || !announced(primary).released_replica.is_none())
      return;
  }
  uses_.decisions.decide(EventLevel::kWarning, "kReplicaExchangeUndone",
                         fmt::format("Becoming a replica of {} again, because it has no replica and {}",
                                     name_node(topology_.node(origin)),
                                     announced(origin).exchange.state == State::kStopping ? "is shutting down"
                                     : has_synced ? "no other has moved there"
                                                  : "the sync with the new primary makes no progress"),
                         now);
  is_going_back_ = false;
  change_primary(origin, now);
}

bool ReplicaExchange::has_lender() const {
  bool found = false;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    found = found || (node.is_voter() && announced(index).exchange.has_lent && live_replicas(index).empty());
  });
  return found;
}

std::string_view ReplicaExchange::state_name() const {
  if (!is_on()) return "off";
  if (obstacle_.state == State::kOff) return "blocked";
  if (due_ || has_lender()) return "in-progress";
  if (choice_.move || obstacle_.state != State::kReady || layout_.shards.empty()) return "waiting";
  return choice_.verdict == replica_exchange::Verdict::kBalanced ? "balanced" : "blocked";
}

}  // namespace skein::member
