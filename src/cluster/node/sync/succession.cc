#include "succession.h"

#include <algorithm>

#include <fmt/format.h>

#include <skein/cluster/node/doctor/doctor.h>

namespace skein::member {

namespace {

// Any in-sync replica can be promoted safely, but if the one with the highest offset wins, the others need no
// full sync. So a replica waits up to kMemberOffsetWait to learn the others' offsets, plus kMemberRankDelay
// for each replica that ranks above it.
constexpr milliseconds kMemberOffsetWait{200};
constexpr milliseconds kMemberRankDelay{500};
// If this node's role disagrees with the shard record for this long, align_roles corrects the mismatch. The
// slot claims in heartbeats normally do so sooner.
constexpr milliseconds kAlignmentDelay{2000};

}  // namespace

// Returns whether the node was removed with CLUSTER FORGET, by which the operator declares that the node and
// its data are gone.
bool Succession::is_forgotten(const NodeId& node, MonoTime now) const {
  return topology_.find(node).is_none() && (uses_.bans.has(node, now) || forgotten_.contains(node));
}

bool Succession::may_be_intact(const insync::Member& member, MonoTime now) const {
  return !uses_.records.has_restarted(member) && !is_forgotten(member.node, now);
}

bool Succession::gives_data_to_primary() const {
  const auto& own = uses_.records.candidacy();
  return self().is_replica() && own && !own->can_be_elected && data_.is_whole;
}

bool Succession::accepts(const SyncToken& token) const {
  const ShardRecords& records = uses_.records;
  if (!records.is_on() || token.source != records.token_for(records.me()).source) return false;
  return records.leads() ? self().is_primary() : gives_data_to_primary();
}

bool Succession::has_slots_to_claim() const {
  if (!uses_.records.follows_own_shard()) return false;
  const bool has_slots = uses_.records.has_claim() ? uses_.own_claim.inherited_slots() != SlotBitmap{}
                                                   : topology_.node(self().primary).is_voter();
  return has_slots || uses_.moves.has_arriving_slots_shown();
}

// With `cluster-quorum nodes` a member does not wait for FAIL, because the acceptors check their own
// suspicion.
bool Succession::seems_down(const insync::Record& record) const {
  const NodeId& primary = record.primary().node;
  return record.claim ? uses_.records.is_unreachable(primary) : uses_.records.is_down(primary);
}

void Succession::update(Now now) {
  ShardRecords& records = uses_.records;
  align_roles(now);
  const insync::Record* record = records.record();
  const bool has_restarted = record != nullptr && records.has_restarted(record->primary());
  const bool is_vacant = has_restarted || (record != nullptr && seems_down(*record));
  if (!is_vacant || std::exchange(seen_record_, record->id) != record->id) {
    vacant_since_.reset();
    recovery_.reset();
    copy_source_.reset();
    records.set_candidacy(std::nullopt);
    forgotten_.clear();
  }
  if (record == nullptr || records.leads()) return;

  Action action = is_vacant ? fill_vacancy(now) : Action::kWait;
  const bool is_requested = uses_.mf_state.may_elect() && records.is_member() && has_slots_to_claim();
  if (is_requested) action = Action::kFailOver;
  // The seal of an earlier membership may not cover the data with which this node would become a member
  // again.
  if (!records.is_member() && records.seal().may_be_on_disk()) action = Action::kWait;
  // A node that is about to exit could not serve.
  if (data_.is_stopping && !self().is_voter()) action = Action::kWait;
  const bool is_forced = is_requested || has_restarted;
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
  for (const insync::Member& member : records.record()->members) {
    if (is_forgotten(member.node, now.mono)) forgotten_.insert(member.node);
  }
  const bool has_version =
      uses_.versions.own() && !data_.has_diverged && (data_.is_whole || data_.is_loading);
  records.set_version_report({has_version ? std::optional(data_.stamp) : std::nullopt});
  records.set_candidacy(own_candidacy(now.mono));
  uses_.proposals.ping_shard(now);
  if (copy_source_) {
    if (self().is_primary() && records.synced_token() == records.token_for(*copy_source_) && data_.is_whole)
      return records.record()->has(*copy_source_) ? Action::kFailOver : Action::kRecover;
    const auto source = candidate(copy_source_->node);
    if (self().is_primary() && source && source->member == *copy_source_ && !source->data.can_be_elected &&
        !records.is_down(source->member.node))
      return Action::kWait;
    copy_source_.reset();
  }
  const bool has_member = std::ranges::any_of(records.record()->members, [&](const insync::Member& member) {
    return may_be_intact(member, now.mono) && answers(member.node, now.mono);
  });
  if (!has_member) return recover(now);
  recovery_.reset();
  return choose_among_members(now);
}

std::optional<Succession::Candidate> Succession::candidate(const NodeId& node) const {
  const ShardRecords& records = uses_.records;
  if (node == self().id && records.candidacy()) return Candidate{records.me(), *records.candidacy()};
  const auto& status = records.peer(node).status;
  if (!status || status->own != records.record()->id || !status->candidacy) return std::nullopt;
  return Candidate{{node, status->incarnation}, *status->candidacy};
}

insync::Candidacy Succession::own_candidacy(MonoTime now) {
  const ShardRecords& records = uses_.records;
  const insync::Record& record = *records.record();
  const bool has_shard_keys = uses_.guard_state.count_shard_keys() > 0;
  // A restarted primary reports the offset that it loaded from disk. Its current offset can be higher merely
  // because it has propagated the deletion of expired keys.
  const auto& loaded = records.loaded_position();
  const ReplOffset offset = loaded ? loaded->offset : data_.offset;
  insync::Candidacy own{.offset = offset > DataStatus::kUnknownOffset ? offset : ReplOffset{},
                        .is_loading = data_.is_loading || shared_.ticks == 0,
                        .is_comparable =
                            record.find(self().id) != nullptr ||
                            records.synced_token().source == records.token_for(record.primary()).source,
                        .can_be_elected =
                            self().is_primary() || (!settings_.replica_no_failover && has_slots_to_claim()),
                        .is_recovering = true,
                        .loaded_position = loaded};
  for (const insync::Member& member : record.members) {
    const auto other = member.node == self().id ? std::nullopt : candidate(member.node);
    const bool is_unheard = member.node != self().id && !other && records.is_in_shard(member.node) &&
                            !is_forgotten(member.node, now);
    if (may_be_intact(member, now) || is_unheard || (other && other->data.is_loading))
      own.is_recovering = false;
    if (other && other->data.loaded_position && other->data.is_comparable &&
        keys_.is_ahead_of(*other->data.loaded_position))
      own.is_comparable = true;
  }
  own.is_comparable = own.is_comparable && !data_.has_diverged && !records.has_abandoned_data() &&
                      (has_shard_keys || !records.has_foreign_data());
  const bool is_of_shard = own.is_comparable || records.version_report().stamp;
  own.has_data = data_.is_whole && (has_shard_keys || (is_of_shard && own.offset != ReplOffset{}));
  return own;
}

Succession::Action Succession::choose_among_members(Now now) {
  const ShardRecords& records = uses_.records;
  const auto rank = [&](const Candidate& one) {
    const auto report =
        one.member.node == self().id ? records.version_report() : records.peer(one.member.node).version;
    return DatasetRank::of(one.data.offset,
                           DatasetReport{.stamp = report && report->stamp ? *report->stamp : DataStamp{}});
  };
  const auto is_ready = [](const Candidate& one) { return one.data.can_be_elected && !one.data.is_loading; };
  const auto is_better = [&](const Candidate& one, const Candidate& other) {
    if (is_ready(one) != is_ready(other)) return is_ready(one);
    const auto order = compare_candidates(rank(one), rank(other));
    return std::is_eq(order) ? one.member.node > other.member.node : std::is_gt(order);
  };
  const Candidate own{records.me(), *records.candidacy()};
  std::optional<Candidate> best_other;
  milliseconds delay{0};
  for (const insync::Member& member : records.record()->members) {
    if (member == own.member || !may_be_intact(member, now.mono) || records.is_unreachable(member.node))
      continue;
    const auto other = candidate(member.node);
    if (!other) {
      delay = std::max(delay, kMemberOffsetWait);
      continue;
    }
    if (is_better(*other, own)) delay += kMemberRankDelay;
    if (!best_other || is_better(*other, *best_other)) best_other = other;
  }
  if (now.mono - *vacant_since_ < delay) return Action::kWait;
  if (records.is_member() && own.data.can_be_elected && data_.is_whole) return Action::kFailOver;
  if (best_other) copy_from(*best_other, now);
  return Action::kWait;
}

// FAIL is ignored here, because a primary that has returned keeps that flag for two node timeouts.
bool Succession::answers(const NodeId& node, MonoTime now) const {
  const NodeIndex index = topology_.find(node);
  if (index.is_none() || index == kSelf) return index == kSelf;
  const MonoTime heard = health_.at(index).data_received;
  const bool is_refused = links(index).in.is_none() && links(index).refused_at > heard;
  return heard > shared_.started && now - heard <= settings_.node_timeout && !is_refused;
}

ShardCopy Succession::copy_of(const NodeId& node, MonoTime now) const {
  using State = ShardCopy::State;
  const ShardRecords& records = uses_.records;
  const insync::Member* member = records.record()->find(node);
  const bool is_up = answers(node, now);
  ShardCopy copy{.node = node,
                 .state = is_up ? State::kUnreported : State::kSilent,
                 .is_member = member != nullptr};
  const NodeIndex index = topology_.find(node);
  if (index.is_none()) return copy;
  copy.is_owner = topology_.node(index).is_primary();
  copy.is_failed = topology_.node(index).has_failed();

  // An intact member may have acknowledged more writes since its last report.
  const auto reported = candidate(node);
  if (!reported || (member != nullptr ? !records.has_restarted(*member) : !is_up)) return copy;
  const insync::Candidacy& data = reported->data;
  if (is_up) copy.state = data.is_loading ? State::kLoading : State::kLoaded;
  copy.can_be_elected = data.can_be_elected;
  copy.has_reported = !data.is_loading;
  copy.has_data = data.has_data;
  copy.fallback = {data.is_comparable ? 1 : 0, data.offset};
  copy.is_fallback_pending = !data.is_recovering && !data.is_comparable;
  const auto report = index == kSelf ? records.version_report() : records.peer(node).version;
  copy.ignores_versions = !report;
  if (report && report->stamp) {
    copy.version = uses_.versions.version_of(report->stamp->id, report->stamp->offset);
    copy.last_write = report->stamp->last_write;
  }
  if (const auto seal = records.seal_of(node);
      seal && member != nullptr && seal->incarnation == member->incarnation)
    copy.sealed = seal->version;
  return copy;
}

// Every node of the shard runs Recovery on the same reports, and the winner proposes itself.
Succession::Action Succession::recover(Now now) {
  const ShardRecords& records = uses_.records;
  std::vector<ShardCopy> copies;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    // An adopted replica has the group's data before it learns of the first record.
    const bool is_adopted = settings_.is_group() && !node.primary.is_none();
    // So has any replica while synchronous replication is being turned on. A node that has just been
    // demoted may not have announced the shard's ID yet.
    const bool is_of_shard =
        health(index).last_shard == shared_.own_shard_id() ||
        (!node.primary.is_none() && records.is_in_shard(topology_.node(node.primary).id));
    const bool is_joining = !settings_.is_group() && is_of_shard && records.record_of(node.id) == nullptr &&
                            !records.peer(node.id).is_unsupported;
    if (records.is_in_shard(node.id) || is_joining || uses_.guard_state.awaits_lent_replica(index) ||
        is_adopted)
      copies.push_back(copy_of(node.id, now.mono));
  });
  for (const insync::Member& member : records.record()->members) {
    if (may_be_intact(member, now.mono) && std::ranges::count(copies, member.node, &ShardCopy::node) == 0)
      copies.push_back(copy_of(member.node, now.mono));
  }
  if (!recovery_) recovery_.emplace(now.mono);
  const RecoveryDecision& decision = recovery_->update({.now = now.mono,
                                                        .node_timeout = settings_.node_timeout,
                                                        .is_synchronous = true,
                                                        .member_timeout = settings_.sync_recovery_timeout},
                                                       copies);
  const auto winner = candidate(decision.winner);
  if (decision.wait != RecoveryWait::kNone || !winner) return Action::kWait;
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
      !records.has_restarted(records.record()->primary()) || records.is_down(source.member.node))
    return;
  copy_source_ = source.member;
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
  insync::Record next = *records.record();
  next.term = records.random_number();
  const bool drops_members = action == Action::kRecover && recovery_ && recovery_->decision().drops_members;
  std::erase_if(next.members, [&](const insync::Member& member) {
    return member.node == self().id || drops_members || !may_be_intact(member, now.mono);
  });
  next.members.insert(next.members.begin(), records.me());
  next.claim = uses_.own_claim.successor_claim();
  const auto choose_acceptors = [&] {
    return next.claim ? uses_.quorum.choose_acceptors()
                      : uses_.proposals.choose_acceptors(next.members.size());
  };
  // A predecessor that shuts down stays for now if this node would be the only member, because the whole
  // cluster may be stopping. Its later removal needs acceptors that wait for it, which older releases do not.
  const bool keeps_predecessor =
      next.members.size() == 2 && records.find_older_nodes(next).empty() && choose_acceptors().has_value();
  std::erase_if(next.members, [&](const insync::Member& member) {
    return !keeps_predecessor && records.is_leaving(member);
  });
  next.acceptors = choose_acceptors().value_or(next.acceptors);
  if (!uses_.proposals.undecided_since()) log_proposal(action, now);
  uses_.proposals.propose(std::move(next), is_forced, now);
}

void Succession::log_proposal(Action action, Now now) {
  if (action != Action::kRecover || !recovery_) {
    return uses_.decisions.decide(
        EventLevel::kWarning, "kSyncFailover",
        "This node has every acknowledged write and proposes itself as the shard's primary", now);
  }
  const auto& members = uses_.records.record()->members;
  std::string missing;
  for (const insync::Member& member : members) {
    if (answers(member.node, now.mono)) continue;
    const NodeIndex index = topology_.find(member.node);
    missing += (missing.empty() ? "" : ", ") +
               (index.is_none() ? member.node.str() : name_node(topology_.node(index)));
  }
  const RecoveryDecision& decision = recovery_->decision();
  if (decision.drops_members) {
    return uses_.decisions.decide(
        EventLevel::kWarning, "kSyncRecoveryTimeout",
        fmt::format(
            "sync-recovery-timeout has passed, so this node proposes itself as primary without the missing members of the in-sync set ({}). Acknowledged writes that only they have are lost",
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

void Succession::align_roles(Now now) {
  ShardRecords& records = uses_.records;
  const bool claims = records.may_claim_slots();
  if (std::exchange(was_claiming_, claims) != claims ||
      (records.is_on() && !claims && uses_.elections.is_asking())) {
    uses_.elections.end_election();
    uses_.elections.run_election(now);
  }
  // If this primary was replaced, find the successor that it should replicate. Slot claims alone may not
  // demote this node, because it may own slots that the successor never heard of, or no slots at all.
  NodeIndex successor = kNoNode;
  if (records.is_on() && self().is_primary() && (records.is_fenced() || !self().is_voter()) &&
      !uses_.mf_state.is_yielding()) {
    each_other([&](NodeIndex index) {
      const Node& node = topology_.node(index);
      if (!node.is_primary() || !records.is_in_shard(node.id)) return;
      const bool leads = node.id == records.record()->primary().node;
      // If the shard has given all its slots away, only the shard record shows who the primary is.
      if (self().is_voter() ? leads && node.is_voter() : node.is_voter() || (leads && successor.is_none()))
        successor = index;
    });
  }
  const bool cannot_serve = records.leads() && self().is_replica() && !has_slots_to_claim();
  if (successor.is_none() && !cannot_serve) return misaligned_since_.reset();
  misaligned_since_ = misaligned_since_.value_or(now.mono);
  if (now.mono - *misaligned_since_ <
      kAlignmentDelay + (cannot_serve ? settings_.node_timeout : milliseconds{0}))
    return;
  misaligned_since_.reset();
  if (cannot_serve) return records.renew_incarnation();
  uses_.decisions.decide(
      EventLevel::kWarning, "kSyncReplaced",
      fmt::format("{} has replaced this node as the shard's primary. This node becomes its replica",
                  name_node(topology_.node(successor))),
      now);
  uses_.owners.move_all_slots(kSelf, kNoNode);
  uses_.roles.become_replica_of(successor, Successor::kHeir, now.mono);
}

}  // namespace skein::member
