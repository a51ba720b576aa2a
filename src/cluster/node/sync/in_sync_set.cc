#include "in_sync_set.h"

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/assert.h>
#include <skein/cluster/gossip/hosts.h>
#include <skein/cluster/gossip/judgement.h>
#include <skein/cluster/topology/placement_rule.h>
#include "state/mark_store.h"

namespace skein::member {

namespace {

constexpr milliseconds kMaxMemberLag{2000};
// A slow replica's backoff for rejoining the in-sync set is reset once the replica has kept up for this long.
constexpr seconds kPenaltyLifetime{60};
// If the acceptors' answers take longer than this, the primary may have been partitioned itself.
constexpr milliseconds kSlowAnswers{500};

bool contains_member(const std::vector<insync::Member>& members, const insync::Member& member) {
  return std::ranges::find(members, member) != members.end();
}

}  // namespace

nanoseconds InSyncSet::lag_limit() const { return std::min(settings_.node_timeout / 2, kMaxMemberLag); }

nanoseconds InSyncSet::stall_limit() const { return std::min<nanoseconds>(lag_limit(), insync::kStallLimit); }

CommitState InSyncSet::commit(std::span<const ReplicaAck> links, std::optional<ReplOffset> end,
                              nanoseconds executed, MonoTime now) {
  if (!self().is_primary()) return {};
  const bool lacks = lacks_replicas();
  if (is_serving() && end) tracker_.update(links, *end, uses_.seal.machine().limit(), executed, now);
  const insync::Record* newest = uses_.records.newest();
  return {uses_.records.is_synchronous(), newest == nullptr ? 0 : newest->term,
          tracker_.committed(),           lacks,
          tracker_.round_trip(),          tracker_.replicated()};
}

bool InSyncSet::refuses_clients(MonoTime now) const {
  return uses_.records.is_fenced() && (tracked_term_ == 0 || now - served_at_ > kTakeoverLimit);
}

bool InSyncSet::has_pending_commits() const {
  return is_serving() && !tracker_.is_all_committed() && !lacks_replicas() &&
         !uses_.seal.machine().is_stalled();
}

bool InSyncSet::is_connected(const NodeId& replica) const {
  const auto& status = std::as_const(uses_.reports).peer(replica).status;
  return status && tracker_.is_connected(status->incarnation);
}

// With synchronous replication, a manual failover needs an in-sync replica. If there is none, any connected
// replica is allowed, because it will join the in-sync set while writes are paused.
bool InSyncSet::may_hand_over_to(const NodeId& replica) const {
  if (!uses_.records.is_synchronous()) return true;
  if (!is_serving() || !is_connected(replica) || uses_.reports.is_stopping(replica) ||
      uses_.quorum.is_cut_off())
    return false;
  const insync::Member* member = uses_.records.record()->find(replica);
  return (member != nullptr && problem_of(*member) == Problem::kNone) || count_replicas_in_sync() == 0;
}

InSyncSet::Problem InSyncSet::problem_of(const insync::Member& member) const {
  const Problem failure = failure_of(member);
  return failure == Problem::kNone && tracker_.is_slow(member.incarnation) && is_serving() &&
                 can_do_without(member)
             ? Problem::kSlow
             : failure;
}

// Rule H4: enough fast replicas must remain, and one of them must be as far from this node as the slow one.
bool InSyncSet::can_do_without(const insync::Member& slow) const {
  const std::vector<Location> locations = HostNames(topology_, health_).locations();
  const auto risk_with = [&](const insync::Member& member) {
    return placement::risk_of_pair(locations[kSelf.value], locations[topology_.find(member.node).value]);
  };
  std::size_t others = 0;
  bool is_covered = false;
  for (const insync::Member& other : std::span(uses_.records.record()->members).subspan(1)) {
    if (tracker_.is_slow(other.incarnation) || failure_of(other) != Problem::kNone) continue;
    ++others;
    // A member that may not be promoted does not replace one that may.
    const auto may_lead = [&](const insync::Member& one) {
      return !topology_.node(topology_.find(one.node)).flags.has(NodeFlag::kNoFailover);
    };
    is_covered = is_covered || (risk_with(other) <= risk_with(slow) && (may_lead(other) || !may_lead(slow)));
  }
  return is_covered && others >= settings_.min_replicas_in_sync();
}

void InSyncSet::report_to_replicas() {
  for (const NodeIndex index : topology_.replicas_of(kSelf)) {
    PeerReports::Peer& replica = uses_.reports.peer(topology_.node(index).id);
    replica.health_to_send.finds_slow = replica.status && tracker_.is_slow(replica.status->incarnation);
    replica.links_to_send.misses_acks =
        is_serving() && replica.status && !tracker_.has_live_link(replica.status->incarnation);
  }
}

bool InSyncSet::has_lost_members() const {
  if (!is_serving() || tracked_term_ != uses_.records.record()->term) return false;
  const auto replicas = std::span(uses_.records.record()->members).subspan(1);
  return !replicas.empty() && std::ranges::all_of(replicas, [&](const insync::Member& member) {
    // The check of rule H3 must have begun when the member is due for removal.
    return tracker_.is_unheard(member.incarnation, lag_limit() / 4) ||
           (tracker_.is_stalled(member.incarnation, stall_limit() / 2) && is_dispensable(member));
  });
}

bool InSyncSet::awaits_replica() const {
  return is_serving() && std::ranges::any_of(topology_.replicas_of(kSelf), [&](NodeIndex index) {
           const NodeId& id = topology_.node(index).id;
           return uses_.records.is_supported(id) && !is_connected(id) && !conditions_.is_unreachable(id);
         });
}

InSyncSet::Problem InSyncSet::failure_of(const insync::Member& member) const {
  const Problem failure = failure_at_lag_limit(member);
  return failure == Problem::kNone && is_serving() &&
                 tracker_.is_stalled(member.incarnation, stall_limit()) && is_dispensable(member)
             ? Problem::kStalled
             : failure;
}

// Returns whether the short stall limit applies to the replica. It does not if min-sync-replicas needs the
// member, because writes would then be refused instead of resuming, or if it is the last one on another host
// of a strict shard (rule H8). Members that have begun to stall too do not count as remaining.
bool InSyncSet::is_dispensable(const insync::Member& member) const {
  const insync::Record& record = *uses_.records.record();
  if (!record.has(member)) return true;
  if (uses_.policy.is_automatic()) return true;
  const HostNames hosts(topology_, health_);
  const auto is_remote = [&](const insync::Member& one) {
    const NodeIndex index = topology_.find(one.node);
    return !index.is_none() && hosts.of(index) != hosts.of(kSelf);
  };
  std::size_t remaining = 0;
  bool is_last_remote = is_remote(member);
  for (const insync::Member& other : std::span(record.members).subspan(1)) {
    if (other == member || failure_at_lag_limit(other) != Problem::kNone ||
        tracker_.is_stalled(other.incarnation, stall_limit() / 2))
      continue;
    ++remaining;
    if (is_remote(other) && could_take_over(other)) is_last_remote = false;
  }
  return !is_last_remote && remaining >= settings_.min_replicas_in_sync();
}

bool InSyncSet::is_out_for_stall(const NodeId& replica) const {
  const auto& status = std::as_const(uses_.reports).peer(replica).status;
  if (!status) return false;
  const auto penalty = penalties_.find(replica);
  return tracker_.is_stalled(status->incarnation, stall_limit()) ||
         (penalty != penalties_.end() && penalty->second.incarnation == status->incarnation &&
          penalty->second.cause == Problem::kStalled &&
          shared_.last_tick < penalty->second.backoff.retry_at());
}

InSyncSet::Problem InSyncSet::failure_at_lag_limit(const insync::Member& member) const {
  const NodeIndex index = topology_.find(member.node);
  if (index.is_none()) return Problem::kForgotten;
  if (uses_.records.has_restarted(member)) return Problem::kRestarted;
  if (uses_.policy.find_unsuitability(index)) return Problem::kUnsuitable;
  const bool has_link = tracker_.is_connected(member.incarnation);
  if (!has_link && uses_.records.leads() && uses_.reports.is_leaving(member)) return Problem::kDown;
  // A replaced primary with such a fault cannot start to replicate.
  if (!has_link && is_serving() && stops_replication(uses_.reports.sickness_of(member.node)))
    return Problem::kDown;
  if (has_link ? topology_.node(index).has_failed() : conditions_.is_unreachable(member.node))
    return Problem::kDown;
  if (!is_serving()) return Problem::kNone;
  if (tracker_.is_stalled(member.incarnation, lag_limit())) return Problem::kStalled;
  if (!tracker_.is_lagging(member.incarnation, lag_limit())) return Problem::kNone;
  // Both limits end at about the same time for a replica that has stopped.
  if (tracker_.is_stalled(member.incarnation, stall_limit())) return Problem::kStalled;
  return has_link ? Problem::kLagging : Problem::kDisconnected;
}

std::size_t InSyncSet::count_replicas_in_sync() const {
  const insync::Record* record = uses_.records.record();
  if (record == nullptr) return 0;
  return static_cast<std::size_t>(
      std::count_if(record->members.begin() + 1, record->members.end(),
                    [&](const insync::Member& member) { return problem_of(member) == Problem::kNone; }));
}

bool InSyncSet::lacks_replicas() const {
  if (shared_.group_state != GroupState::kMember ||
      (shared_.wants_dissolution && !uses_.records.is_synchronous()))
    return false;
  return settings_.min_replicas_in_sync() > 0 && self().is_primary() && !uses_.records.is_fenced() &&
         count_replicas_in_sync() < settings_.min_replicas_in_sync();
}

NodeIndex InSyncSet::find_unsupported_node() const {
  NodeIndex found = kNoNode;
  if (settings_.is_group()) return found;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (index != kSelf && (node.is_voter() || node.primary == kSelf) &&
        !uses_.records.is_supported(node.id) && !node.has_failed())
      found = index;
  });
  return found;
}

// Returns whether this primary should turn synchronous replication on. It must hold the write lease, which
// proves that no replica has been elected in its place.
bool InSyncSet::should_start(MonoTime now) const {
  // An adopted server takes no versioned replication ID until its plan is saved.
  if (shared_.group_state != GroupState::kMember) return false;
  // A replica can be elected in an epoch that this node has taken without votes, and this series could then
  // outrank the winner's. A lease that has lasted for a node timeout shows that most voters know the epoch.
  if (unheard_epoch_ && now - unheard_since_ < settings_.node_timeout) return false;
  return wants_sync() && settings_.mark_packets && self().is_primary() && data_.is_whole &&
         shared_.state == ClusterState::kOk && lease_.is_good(now) && !uses_.mf_state.is_yielding() &&
         (uses_.policy.is_automatic() ? uses_.policy.may_start()
                                      : (self().is_voter() || !topology_.replicas_of(kSelf).empty()) &&
                                            find_unsupported_node().is_none());
}

// Returns whether the reachable replicas and a majority of the voters have saved the shard record that turns
// synchronous replication on. From then on, no election can ignore the in-sync set. The primary waits for
// this before it proposes the next record. Acknowledged writes are protected once that next record is chosen.
bool InSyncSet::is_first_record_known(MonoTime now) const {
  const ShardRecords& records = uses_.records;
  std::size_t voters = 0;
  bool replicas_know = true;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    const bool knows = index == kSelf || records.knows_record(node.id);
    voters += knows && node.is_voter() ? 1 : 0;
    if (knows || node.primary != kSelf || conditions_.is_unreachable(node.id) ||
        announced(index).is_redis_or_valkey())
      return;
    // A manual failover needs the next record, and cannot wait until a silent replica is marked PFAIL.
    if (!uses_.mf_state.is_yielding() || is_connected(node.id)) replicas_know = false;
  });
  return replicas_know && (records.mode() == FailoverMode::kRecord || voters > topology_.voter_count() / 2) &&
         is_serving() && lease_.is_good(now);
}

void InSyncSet::update(Now now) {
  ShardRecords& records = uses_.records;
  if (std::exchange(unheard_epoch_, lease_.unheard_epoch()) != lease_.unheard_epoch())
    unheard_since_ = now.mono;
  if (!records.is_synchronous() && should_start(now.mono)) {
    records.begin_series(true);
    uses_.proposals.update(now);
  }
  follow_record(now.mono);
  tracker_.advance(now.mono);
  uses_.path_check.update(find_last_remote_member(), now);
  if (!records.leads()) return;

  // Choose the Paxos acceptors again when the topology or a shard record has changed. Also do so once a
  // second, because a change in reachability does not show in either revision.
  const bool uses_nodes = records.mode() == FailoverMode::kRecord;
  const std::uint64_t stamp = topology_.revision() + records.revision() + (shared_.ticks / 10) +
                              (uses_nodes ? uses_.reports.revision() : 0);
  const bool is_switching = uses_.quorum.is_wanted() != uses_nodes || lists_nodes_ != uses_nodes;
  if (std::exchange(acceptors_stamp_, stamp) != stamp || !acceptors_ || is_switching) choose_acceptors();
  if (is_serving() && !uses_.grants.awaits_predecessor()) find_joiners(now.mono);
  probe_acceptors(now);
  if (uses_.proposals.is_ready(now.mono)) propose_changes(now);
  if (uses_.proposals.is_prepared()) confirm_changes(now);

  awaited_.clear();
  for_each_awaited([&](const insync::Member& member) { awaited_.push_back(member.incarnation); });
  tracker_.set_awaited(awaited_, now.mono);

  assert_awaited(*records.record());                                          // Rule 3.
  if (uses_.reports.own().request) assert_awaited(uses_.proposals.wanted());  // Rule 5.
  SKEIN_ASSERT(!is_serving() || tracked_term_ == records.record()->term);     // Rule 9.
}

void InSyncSet::assert_awaited(const insync::Record& listed) const {
  for (const insync::Member& member : listed.members)
    SKEIN_ASSERT(member == uses_.records.me() || std::ranges::count(awaited_, member.incarnation) > 0);
}

// Only a serving primary switches the quorum, and only if the new acceptors are reachable.
void InSyncSet::choose_acceptors() {
  const auto choose = [&](bool among_nodes) {
    lists_nodes_ = among_nodes;
    acceptors_ = among_nodes ? uses_.quorum.choose_acceptors() : uses_.proposals.choose_acceptors(2);
    return acceptors_.has_value();
  };
  const bool uses_nodes = uses_.records.mode() == FailoverMode::kRecord;
  const bool switches = uses_.quorum.is_wanted() != uses_nodes && uses_.own_claim.is_in_effect() &&
                        tracker_.committed() && lease_.is_good(shared_.last_tick) &&
                        !uses_.mf_state.is_yielding();
  if (!switches || !choose(!uses_nodes)) choose(uses_nodes);
  // A stopping acceptor waits until it is off the list, or is told that it stays. If this node is stopping
  // too, its successor decides.
  for (const NodeId& id : uses_.records.record()->acceptors) {
    if (id == self().id) continue;
    const bool stays = !acceptors_ || std::ranges::count(*acceptors_, id) > 0;
    uses_.reports.peer(id).health_to_send.keeps_vote =
        stays && uses_.reports.is_stopping(id) && !data_.is_stopping;
  }
}

void InSyncSet::follow_record(MonoTime now) {
  const insync::Record* record = uses_.records.record();
  if (record != nullptr && std::exchange(seen_record_, record->id) != record->id) {
    proposed_.clear();
    remove_at_.reset();
    for (const insync::Member& member : std::exchange(removed_for_stall_, {}))
      stalls_ += record->has(member) ? 0 : 1;
  }
  if (is_serving()) served_at_ = now;
  // Restart commit tracking when the term changes. A primary that the shard record has replaced (a fenced
  // one) keeps its last commit offset, so that its redirections are not held as uncommitted.
  const insync::Term term = record != nullptr && is_serving() ? record->term : 0;
  if (uses_.records.is_fenced() || std::exchange(tracked_term_, term) == term) return;
  tracker_ = insync::CommitTracker(term == 0 ? 0 : uses_.records.token_for(uses_.records.me()).source);
  joining_.clear();
  penalties_.clear();
  has_commands_ = has_refused_read_ = false;
  uses_.data_origin.set_loaded_position(std::nullopt);
}

// Finds the replicas that can join the in-sync set. Under constant load a replica never catches up fully, so
// it joins in two steps. Once its lag is small, commits start to wait for it. Once it has reached the commit
// offset, it is proposed as a member.
void InSyncSet::find_joiners(MonoTime now) {
  const ShardRecords& records = uses_.records;
  const insync::Record& record = *records.record();
  std::erase_if(penalties_,
                [&](const auto& entry) { return now - entry.second.backoff.retry_at() > kPenaltyLifetime; });
  std::erase_if(joining_, [&](const insync::Member& member) {
    if (record.has(member)) return true;
    delay_rejoin(member, now);
    return problem_of(member) != Problem::kNone;
  });
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (node.primary != kSelf || !acceptors_ || !uses_.policy.may_join(index) ||
        record.members.size() + joining_.size() >= insync::kMaxMembers)
      return;
    const auto& status = uses_.reports.peer(node.id).status;
    if (!status || status->own.shard != record.id.shard) return;
    const insync::Member member{node.id, status->incarnation};
    if (data_.stops_with_data && is_unwanted_successor(member)) return;
    if (record.has(member) || contains_member(joining_, member) || problem_of(member) != Problem::kNone ||
        !tracker_.keeps_up(member.incarnation, std::max<nanoseconds>(lag_limit() / 2, 2 * kClusterTick)))
      return;
    const auto penalty = penalties_.find(node.id);
    const bool waits = penalty != penalties_.end() && penalty->second.incarnation == member.incarnation &&
                       now < penalty->second.backoff.retry_at();
    // The backoff does not apply while no replica is in sync, because a strict shard could not fail over
    // meanwhile. An automatic one can, so there a replica that keeps stalling must wait.
    const bool keeps_stalling = waits && uses_.policy.is_automatic() && penalty->second.removals > 1;
    const bool is_needed = (count_replicas_in_sync() == 0 && !keeps_stalling) || lacks_replicas();
    if (!waits || is_needed || uses_.mf_state.is_yielding()) joining_.push_back(member);
  });
}

// Extends the backoff before a stalled or lagging replica may rejoin the in-sync set, because writes stall
// each time that the replica falls behind.
void InSyncSet::delay_rejoin(const insync::Member& member, MonoTime now) {
  const Problem problem = problem_of(member);
  if (problem < Problem::kStalled) return;
  Penalty& penalty = penalties_[member.node];
  penalty.incarnation = member.incarnation;
  penalty.cause = problem;
  if (now < penalty.backoff.retry_at()) return;
  penalty.backoff.on_failure(now);
  ++penalty.removals;
}

// When a whole cluster is stopped, the replicas exit first. If their primary removed them, the shard could
// not restart without it. A stopping primary therefore removes a member only to commit a write or to hand
// over.
bool InSyncSet::keeps_members_at_shutdown() const {
  const bool needs_commit =
      tracker_.committed() ? !has_committed(data_.last_write.value_or(data_.offset)) : has_commands_;
  return data_.is_stopping && !needs_commit &&
         (!uses_.mf_state.is_yielding() || count_replicas_in_sync() == 0);
}

// Returns whether a short stop of the shard is better than this member's promotion. An automatic shard still
// promotes it if this node stays away (rule A3), so any flaw counts there. A replica that is stopping, or
// that this node cannot reach on the bus either, does not count.
bool InSyncSet::is_unwanted_successor(const insync::Member& member) const {
  const NodeIndex index = topology_.find(member.node);
  if (index.is_none()) return false;
  const Obstacle obstacle = conditions_.obstacle_of(index);
  return (uses_.policy.is_automatic() ? is_flaw(obstacle) : obstacle == Obstacle::kClientPort) &&
         links(index).accepts_connections() && tracker_.is_connected(member.incarnation) &&
         !uses_.reports.is_stopping(member.node);
}

bool InSyncSet::has_only_closed_successors() const {
  if (!is_serving() || !acceptors_) return false;
  std::size_t closed = 0;
  const auto replicas = std::span(uses_.records.record()->members).subspan(1);
  for (const insync::Member& member : replicas) {
    const NodeIndex index = topology_.find(member.node);
    if (is_unwanted_successor(member)) {
      ++closed;
    } else if (!index.is_none() && conditions_.obstacle_of(index) != Obstacle::kForbidden) {
      return false;
    }
  }
  return closed > 0 && replicas.size() - closed >= settings_.min_replicas_in_sync();
}

// If the primaries are stopped first instead, they hand over. The successor removes its predecessor only when
// a client needs a commit, or when it has not been stopped itself within the lag limit.
bool InSyncSet::keeps_predecessor(const insync::Member& member) const {
  if (!uses_.reports.is_leaving(member) || count_replicas_in_sync() > 0) return false;
  return !is_serving() || (!has_commands_ && shared_.last_tick - shared_.promoted < lag_limit());
}

// Rule H8: if all members on other hosts lag or seem to be down, returns the one that would be removed last.
// Members whose problem cannot be due to this node's network do not count.
std::optional<PathCheck::Suspect> InSyncSet::find_last_remote_member() const {
  if (!uses_.records.leads() || uses_.policy.is_automatic()) return std::nullopt;
  const auto replicas = std::span(uses_.records.record()->members).subspan(1);
  const auto is_troubled = [&](const insync::Member& member) {
    return failure_of(member) != Problem::kNone ||
           (is_serving() && tracker_.is_overdue(member.incarnation, lag_limit() / 4));
  };
  if (std::ranges::none_of(replicas, is_troubled)) return std::nullopt;
  const HostNames hosts(topology_, health_);
  std::optional<PathCheck::Suspect> last;
  Problem mildest = Problem::kNone;
  for (const insync::Member& member : replicas) {
    if (!could_take_over(member) || hosts.of(topology_.find(member.node)) == hosts.of(kSelf)) continue;
    if (!is_troubled(member)) return std::nullopt;
    const Problem problem = failure_of(member);
    const Problem rank = problem == Problem::kNone ? Problem::kLagging : problem;
    if (rank <= mildest) continue;
    mildest = rank;
    last = {member.node, problem != Problem::kNone};
  }
  return last;
}

// A member that is sick itself would not take over, so keeping it would only stop writes.
bool InSyncSet::could_take_over(const insync::Member& member) const {
  if (uses_.reports.sickness_of(member.node) >= insync::Sickness::kCannotSave) return false;
  return may_catch_up(member);
}

// A new primary serves no read until its members have the data that it has inherited (rule 2). Rule H5 does
// not keep a member that will not provide that soon, once a client has been refused.
bool InSyncSet::blocks_reads(const insync::Member& member) const {
  const NodeIndex index = topology_.find(member.node);
  if (!has_refused_read_ || tracker_.committed() || index.is_none()) return false;
  return is_silent(health_.at(index), shared_.last_tick, settings_.node_timeout) ||
         !uses_.records.is_in_shard(member.node);
}

// Removes unhealthy replicas, those that are least likely to return first. min-sync-replicas of them stay
// (rule H5): nothing can commit without them, so they remain eligible if this node fails too.
void InSyncSet::remove_members(insync::Record& next) const {
  std::vector<std::pair<Problem, insync::Member>> unhealthy;
  for (std::size_t i = next.members.size() - 1; i > 0; --i) {
    if (const Problem problem = problem_of(next.members[i]); problem != Problem::kNone)
      unhealthy.emplace_back(problem, next.members[i]);
  }
  std::ranges::stable_sort(unhealthy, {}, &std::pair<Problem, insync::Member>::first);
  const std::size_t minimum = settings_.min_replicas_in_sync();
  const auto last_remote = find_last_remote_member();
  for (const auto& [problem, member] : unhealthy) {
    const bool may_succeed = problem > Problem::kDown && uses_.sickness_watch.may_be_replaced_by(member.node);
    const bool is_required = next.members.size() - 1 <= minimum && !blocks_reads(member);
    const bool may_be_healthy =
        last_remote && last_remote->node == member.node && !uses_.path_check.allows_removal();
    const bool stays = is_required || may_succeed || may_be_healthy || keeps_members_at_shutdown() ||
                       keeps_predecessor(member);
    if (problem == Problem::kForgotten || !stays) std::erase(next.members, member);
  }
}

insync::Record InSyncSet::choose_next_record() const {
  insync::Record next = *uses_.records.record();
  // Even if sync-replication was turned off, keep it on until this node owns the slots and has committed the
  // data that it had at its promotion. Until then, the shard record must keep the previous primary from
  // acknowledging writes.
  next.is_on = wants_sync() || !is_serving() || !tracker_.committed();
  for (const insync::Member& member : joining_) {
    if (!acceptors_ || !tracker_.has_committed_data(member.incarnation)) continue;
    // Do not add a replica that lacks the current slot migration state. A restarted replica can have all the
    // data without that state.
    if (!uses_.marks.is_up_to_date(member.node)) continue;
    std::erase_if(next.members, [&](const insync::Member& old) { return old.node == member.node; });
    next.members.push_back(member);
  }
  remove_members(next);
  if (data_.stops_with_data && has_only_closed_successors())
    std::erase_if(next.members, [&](const insync::Member& member) { return is_unwanted_successor(member); });
  next.claim = lists_nodes_ && next.is_on ? uses_.own_claim.next_claim() : std::nullopt;
  if (next.members.size() == 1 && !next.claim) {
    next.acceptors = {self().id};
  } else if (acceptors_ && lists_nodes_ == next.claim.has_value()) {
    next.acceptors = *acceptors_;
  }
  return next;
}

// Pings the acceptors when a member begins to lag, to find out whether this node is partitioned. The promises
// cannot show a partition that ends near the lag limit, although TCP's backoff still delays the member then.
void InSyncSet::probe_acceptors(Now now) {
  const insync::Record& record = *uses_.records.record();
  const auto lags = [&](const insync::Member& member) {
    return tracker_.is_overdue(member.incarnation, lag_limit() / 4);
  };
  const auto has_answered = [&](const NodeId& id) {
    const NodeIndex index = topology_.find(id);
    return index == kSelf || (!index.is_none() && health(index).pong_received >= probed_at_);
  };
  if (std::ranges::none_of(record.members, lags)) {
    probed_at_.reset();
    was_probe_slow_ = false;
  } else if (!probed_at_) {
    probed_at_ = now.mono;
    for (const NodeId& id : record.acceptors) uses_.proposals.ping(topology_.find(id), now);
  } else if (now.mono - *probed_at_ > kSlowAnswers && !record.is_quorum(has_answered)) {
    was_probe_slow_ = true;
  }
}

void InSyncSet::propose_changes(Now now) {
  const insync::Record& record = *uses_.records.record();
  insync::Record next = choose_next_record();
  // If an earlier proposal is undecided, propose again even if nothing needs to change, because some
  // acceptors may have accepted that proposal and its outcome must be settled.
  const bool is_due = record.id.number == 0 && next.is_on
                          ? is_first_record_known(now.mono)
                          : next != record || uses_.proposals.undecided_since();
  if (!is_due) return;
  track_proposed(next);
  uses_.proposals.propose(std::move(next), true, now);
}

// Chooses the next record again when the promises have arrived. To a primary that was partitioned, all its
// members seem to have failed. If it removed them as soon as its network returned, the only node that may
// serve the shard would be on the faulty host. After slow answers, the members therefore get one more lag
// limit.
void InSyncSet::confirm_changes(Now now) {
  const insync::Record& record = *uses_.records.record();
  insync::Record next = choose_next_record();
  const bool is_doubtful = std::ranges::any_of(record.members, [&](const insync::Member& member) {
    return !next.has(member) && may_catch_up(member);
  });
  if (!remove_at_) {
    const nanoseconds promises_took = now.mono - uses_.proposals.undecided_since().value_or(now.mono);
    const bool was_slow = was_probe_slow_ || promises_took > kSlowAnswers;
    remove_at_ = was_slow ? now.mono + lag_limit() : now.mono;
    if (was_slow && is_doubtful) {
      log(EventLevel::kNotice,
          fmt::format(
              "The {} answered late, so this node may have been partitioned. Writes wait up to {} ms more for its replicas before it removes any from the in-sync set",
              uses_.records.mode() == FailoverMode::kRecord ? "acceptors" : "other primaries",
              lag_limit() / milliseconds{1}));
    }
  }
  if (is_doubtful && now.mono < *remove_at_) return;
  removed_for_stall_.clear();
  for (const insync::Member& member : record.members) {
    if (next.has(member)) continue;
    delay_rejoin(member, now.mono);
    if (problem_of(member) == Problem::kStalled) removed_for_stall_.push_back(member);
  }
  track_proposed(next);
  uses_.proposals.confirm(std::move(next), now);
}

void InSyncSet::track_proposed(const insync::Record& next) {
  uses_.own_claim.on_proposed(next);
  for (const insync::Member& member : next.members) {
    if (uses_.records.record()->has(member) || contains_member(proposed_, member)) continue;
    SKEIN_ASSERT(tracker_.has_committed_data(member.incarnation));  // Rule 4.
    proposed_.push_back(member);
  }
}

// Returns whether a partition of this node could explain the member's problem. It cannot explain FAIL, which
// needs a majority of the primaries.
bool InSyncSet::may_catch_up(const insync::Member& member) const {
  const NodeIndex index = topology_.find(member.node);
  return !index.is_none() && !topology_.node(index).has_failed() && !uses_.records.has_restarted(member) &&
         !uses_.reports.is_leaving(member);
}

}  // namespace skein::member
