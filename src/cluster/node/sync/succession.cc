#include "succession.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/base/assert.h>
#include <skein/cluster/node/types/names.h>

namespace skein::member {

namespace {

// Any in-sync replica can be promoted safely, but if the one with the highest offset wins, the others need no
// full sync. So a replica waits up to kMemberOffsetWait to learn the others' offsets, plus kMemberRankDelay
// for each replica that ranks above it.
constexpr milliseconds kMemberOffsetWait{200};
constexpr milliseconds kMemberRankDelay{500};

}  // namespace

bool Succession::gives_data_to_primary() const {
  const auto& own = uses_.reports.own().candidacy;
  return self().is_replica() && own && !own->can_be_elected && data_.is_whole;
}

bool Succession::accepts(const SyncToken& token) const {
  const ShardRecords& records = uses_.records;
  if (!records.is_synchronous() || token.source != records.token_for(records.me()).source) return false;
  return records.leads() ? self().is_primary() : gives_data_to_primary();
}

// With `cluster-quorum nodes` a member does not wait for FAIL, because the acceptors check their own
// suspicion.
bool Succession::seems_down(const insync::Record& record) const {
  const NodeId& primary = record.primary().node;
  return failover_mode(&record) == FailoverMode::kRecord ? conditions_.is_unreachable(primary)
                                                         : conditions_.is_down(primary);
}

void Succession::update(Now now) {
  ShardRecords& records = uses_.records;
  const insync::Record* record = records.record();
  const bool has_restarted = record != nullptr && records.has_restarted(record->primary());
  const bool is_sick = uses_.sickness_watch.should_replace_primary();
  is_left_alone_ = false;
  const bool is_vacant = has_restarted || is_sick || (record != nullptr && seems_down(*record));
  if (!is_vacant || std::exchange(seen_record_, record->id) != record->id) {
    vacant_since_.reset();
    yields_until_.reset();
    recovery_.reset();
    copy_source_.reset();
    uses_.candidates.withdraw();
  }
  if (record == nullptr || records.leads()) return;

  Action action = is_vacant ? fill_vacancy(now) : Action::kWait;
  const bool is_requested =
      uses_.mf_state.may_elect() && records.is_member() && uses_.candidates.has_slots_to_claim();
  if (is_requested) action = Action::kFailOver;
  // The seal of an earlier membership may not cover the data with which this node would become a member
  // again.
  if (!records.is_member() && uses_.seal.machine().may_be_on_disk()) action = Action::kWait;
  // A node that is about to exit could not serve.
  if (data_.is_stopping && !self().is_voter()) action = Action::kWait;
  const bool is_forced = is_requested || has_restarted || is_sick;
  if (action == Action::kWait || is_forced != uses_.proposals.is_forced()) uses_.proposals.withdraw();
  // An acceptor may have answered with an UPDATE instead of its promise.
  if (const auto& claim = uses_.proposals.wanted().claim;
      uses_.proposals.is_preparing() && claim && claim->slots != uses_.own_claim.inherited_slots())
    uses_.proposals.withdraw();
  if (action != Action::kWait && uses_.proposals.is_ready(now.mono)) propose_self(action, is_forced, now);
}

Succession::Action Succession::fill_vacancy(Now now) {
  ShardRecords& records = uses_.records;
  vacant_since_ = vacant_since_.value_or(now.mono);
  uses_.candidates.announce(now.mono);
  uses_.proposals.ping_shard(now);
  if (copy_source_) {
    const auto source = uses_.candidates.candidate(copy_source_->node);
    if (source && source->member == *copy_source_) copy_offset_ = std::max(copy_offset_, source->data.offset);
    // A partial resynchronization delivers the token before the missing writes.
    const bool has_caught_up = data_.offset >= copy_offset_;
    if (self().is_primary() && uses_.data_origin.synced_token() == records.token_for(*copy_source_) &&
        data_.is_whole && has_caught_up)
      return records.record()->has(*copy_source_) ? Action::kFailOver : Action::kRecover;
    if (self().is_primary() && source && source->member == *copy_source_ && !source->data.can_be_elected &&
        !conditions_.is_down(source->member.node))
      return Action::kWait;
    copy_source_.reset();
  }
  const bool has_member = std::ranges::any_of(records.record()->members, [&](const insync::Member& member) {
    return uses_.candidates.may_be_intact(member, now.mono) && conditions_.is_running(member.node, now.mono);
  });
  if (!has_member) {
    yields_until_.reset();
    return recover(now);
  }
  recovery_.reset();
  return choose_among_members(now);
}

Succession::Action Succession::choose_among_members(Now now) {
  const ShardRecords& records = uses_.records;
  const auto rank = [&](const Candidate& one) {
    const auto report = one.member.node == self().id ? uses_.reports.own().version
                                                     : uses_.reports.peer(one.member.node).version;
    return DatasetRank::of(one.data.offset, DatasetReport{.stamp = report.stamp.value_or(DataStamp{})});
  };
  const auto is_ready = [](const Candidate& one) { return one.data.can_be_elected && !one.data.is_loading; };
  const auto is_fit = [&](const insync::Member& one) {
    return uses_.reports.is_healthy(one.node) && !is_flaw(conditions_.obstacle_of(topology_.find(one.node)));
  };
  const auto is_better = [&](const Candidate& one, const Candidate& other) {
    if (is_ready(one) != is_ready(other)) return is_ready(one);
    // Every member has every acknowledged write.
    if (is_ready(one) && is_fit(one.member) != is_fit(other.member)) return is_fit(one.member);
    const auto order = compare_candidates(rank(one), rank(other));
    return std::is_eq(order) ? one.member.node > other.member.node : std::is_gt(order);
  };
  const Candidate own{records.me(), *uses_.reports.own().candidacy};
  std::optional<Candidate> best_other;
  milliseconds delay{0};
  const bool is_flawed = is_flaw(conditions_.obstacle_of(kSelf));
  bool yields = false;
  for (const insync::Member& member : records.record()->members) {
    if (member == own.member || !uses_.candidates.may_be_intact(member, now.mono) ||
        conditions_.is_unreachable(member.node))
      continue;
    const auto other = uses_.candidates.candidate(member.node);
    // A fit member may notice a silent primary much later than this one, and announces its offset only then.
    yields = yields || (is_flawed && is_fit(member) && (!other || is_ready(*other)));
    if (!other) {
      delay = std::max(delay, kMemberOffsetWait);
      continue;
    }
    if (is_better(*other, own)) delay += kMemberRankDelay;
    if (!best_other || is_better(*other, *best_other)) best_other = other;
  }
  if (!yields)
    yields_until_.reset();
  else if (!yields_until_)
    yield_to_fit_member(now);
  if (is_yielding(now.mono) || now.mono - *vacant_since_ < delay) return Action::kWait;
  if (records.is_member() && own.data.can_be_elected && data_.is_whole) return Action::kFailOver;
  if (best_other && prefers_placed_file_to(*best_other)) return Action::kRestore;
  if (best_other) copy_from(*best_other, now);
  return Action::kWait;
}

// Rule A6 for a member that has kept running. To restore a primary, an operator forbids its replicas to fail
// over and restarts it with the file. Copying their empty dataset would undo that.
bool Succession::prefers_placed_file_to(const Candidate& member) const {
  const ShardRecords& records = uses_.records;
  return self().is_primary() && records.record()->primary().node == self().id && !records.is_member() &&
         uses_.reports.own().is_placed && !member.data.can_be_elected &&
         std::as_const(uses_.reports).peer(member.member.node).automatic.is_empty;
}

void Succession::yield_to_fit_member(Now now) {
  yields_until_ = *vacant_since_ + settings_.node_timeout;
  if (!uses_.records.is_member() || !is_yielding(now.mono)) return;
  uses_.decisions.decide(
      EventLevel::kNotice, "kSyncYield",
      fmt::format(
          "This node is not fit to take over, because {}. It leaves the failover to a fit member, and takes over in {} ms if none does",
          describe(conditions_.obstacle_of(kSelf)).cause,
          std::chrono::duration_cast<milliseconds>(*yields_until_ - now.mono).count()),
      now);
}

// Every node of the shard runs Recovery on the same reports, and the winner proposes itself.
Succession::Action Succession::recover(Now now) {
  const ShardRecords& records = uses_.records;
  const std::vector<ShardCopy> copies = uses_.candidates.list_copies(now.mono);
  if (!recovery_) recovery_.emplace(now.mono);
  const RecoveryDecision& decision =
      recovery_->update({.now = now.mono,
                         .node_timeout = settings_.node_timeout,
                         .is_synchronous = true,
                         .has_majority = uses_.quorum.reaches_quorum(),
                         .member_timeout = settings_.sync_recovery_timeout,
                         .is_automatic = uses_.policy.is_automatic(),
                         .allows_any_age = settings_.replica_validity_factor == 0},
                        copies);
  const auto winner = uses_.candidates.candidate(decision.winner);
  if (decision.wait != RecoveryWait::kNone || !winner) return Action::kWait;
  is_left_alone_ = decision.drops_members && settings_.sync_recovery_timeout == milliseconds{0} &&
                   self().is_voter() && records.record()->primary().node == self().id &&
                   std::ranges::all_of(copies, [&](const ShardCopy& copy) {
                     return copy.node == self().id || copy.state == ShardCopy::State::kSilent;
                   });
  if (is_left_alone_) return Action::kWait;
  if (winner->member == records.me()) return winner->data.can_be_elected ? Action::kRecover : Action::kWait;
  copy_from(*winner, now);
  return Action::kWait;
}

// Makes this restarted primary sync from `source`, if that node cannot be promoted itself. The copy cannot
// miss a later write, because the shard commits nothing between its primary's restart and the choice of a new
// primary.
void Succession::copy_from(const Candidate& source, Now now) {
  const ShardRecords& records = uses_.records;
  if (source.data.can_be_elected || source.data.is_loading || !self().is_primary() || data_.is_loading ||
      !records.has_restarted(records.record()->primary()) || conditions_.is_down(source.member.node))
    return;
  copy_source_ = source.member;
  copy_offset_ = source.data.offset;
  uses_.decisions.decide(
      EventLevel::kNotice, "kSyncCopy",
      fmt::format(
          "Restoring this node's data from {}, which has the shard's newest data but cannot be promoted",
          name_node(topology_.node(topology_.find(source.member.node)))),
      now);
}

// Proposes a shard record with this node as primary. An old primary that is merely unreachable stays in the
// in-sync set until the new primary removes it. The old primary can therefore take its role back if this
// proposal is interrupted and only chosen much later.
void Succession::propose_self(Action action, bool is_forced, Now now) {
  ShardRecords& records = uses_.records;
  // Rules 6 and 10: the proposer is a member or the winner of a recovery, has copied the data of one, or
  // restores a placed file.
  SKEIN_ASSERT(records.is_member() || copy_source_ || action == Action::kRestore ||
               (recovery_ && recovery()->wait == RecoveryWait::kNone && recovery()->winner == self().id));
  insync::Record next = *records.record();
  next.term = records.random_number();
  if (action == Action::kFailOver || (recovery_ && recovery_->decision().has_proof)) proven_term_ = next.term;
  const bool drops_members = action == Action::kRestore ||
                             (action == Action::kRecover && recovery_ && recovery_->decision().drops_members);
  std::erase_if(next.members, [&](const insync::Member& member) {
    return member.node == self().id || drops_members || !uses_.candidates.may_be_intact(member, now.mono);
  });
  next.members.insert(next.members.begin(), records.me());
  next.claim = uses_.own_claim.successor_claim();
  SKEIN_ASSERT(!next.claim || next.claim->epoch > std::max(records.record()->claim->epoch,
                                                           voter_.current_epoch));  // Rule 14.
  const auto choose_acceptors = [&] {
    return next.claim ? uses_.quorum.choose_acceptors()
                      : uses_.proposals.choose_acceptors(next.members.size());
  };
  // A predecessor that shuts down stays for now if this node would be the only member, because the whole
  // cluster may be stopping.
  const bool keeps_predecessor = next.members.size() == 2 && choose_acceptors().has_value();
  std::erase_if(next.members, [&](const insync::Member& member) {
    return !keeps_predecessor && uses_.reports.is_leaving(member);
  });
  if (!drops_members) keep_restarted_replicas(action, next);
  next.acceptors = choose_acceptors().value_or(next.acceptors);
  if (!uses_.proposals.undecided_since()) log_proposal(action, now);
  uses_.proposals.propose(std::move(next), is_forced, now);
}

// Rule H5: a restarted replica keeps its old entry until it has synced. Nothing can commit under that entry,
// so its seal still proves that it has every acknowledged write if this node fails first. A failover does not
// keep the primary that it replaces, because reads would have to wait for that node's load.
void Succession::keep_restarted_replicas(Action action, insync::Record& next) const {
  const ShardRecords& records = uses_.records;
  const std::size_t minimum = settings_.min_replicas_in_sync();
  for (const insync::Member& member :
       std::span(records.record()->members).subspan(action == Action::kRecover ? 0 : 1)) {
    if (next.members.size() <= minimum && next.find(member.node) == nullptr &&
        records.has_restarted(member) && records.is_in_shard(member.node) &&
        !topology_.find(member.node).is_none())
      next.members.push_back(member);
  }
}

void Succession::log_proposal(Action action, Now now) {
  if (action == Action::kRestore) {
    return uses_.decisions.decide(
        EventLevel::kWarning, "kSyncRecovery",
        "This node has loaded a restored file, and its in-sync replicas have no keys, so it proposes itself as primary",
        now);
  }
  if (action != Action::kRecover || !recovery_) {
    return uses_.decisions.decide(
        EventLevel::kWarning, "kSyncFailover",
        "This node has every acknowledged write and proposes itself as the shard's primary", now);
  }
  const auto& members = uses_.records.record()->members;
  std::string missing;
  for (const insync::Member& member : members) {
    if (conditions_.is_running(member.node, now.mono)) continue;
    const NodeIndex index = topology_.find(member.node);
    missing += (missing.empty() ? "" : ", ") +
               (index.is_none() ? member.node.str() : name_node(topology_.node(index)));
  }
  const RecoveryDecision& decision = recovery_->decision();
  if (decision.drops_members) {
    ++timed_out_recoveries_;
    return uses_.decisions.decide(
        EventLevel::kWarning, "kSyncRecoveryTimeout",
        fmt::format(
            "{}, so this node proposes itself as primary without the missing members of the in-sync set ({}). Acknowledged writes that only they have are lost",
            settings_.sync_recovery_timeout > milliseconds{0}
                ? "sync-recovery-timeout has passed"
                : "The wait that 'sync-replication auto' allows after a restart is over",
            missing),
        now);
  }
  const std::string event = missing.empty() || !decision.has_proof
                                ? "Every member of the in-sync set has restarted"
                                : "The in-sync set has restarted without " + missing;
  uses_.decisions.decide(
      EventLevel::kWarning, "kSyncRecovery",
      fmt::format(
          "{}, and this node has the newest data, so it proposes itself as primary. {}", event,
          decision.has_proof
              ? "A member's seal proves that it has every acknowledged write"
              : "Acknowledged writes may be lost, unless a member saved at shutdown or uses 'appendfsync always'"),
      now);
}

}  // namespace skein::member
