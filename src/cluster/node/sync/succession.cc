#include "succession.h"

#include <algorithm>
#include <tuple>

#include <fmt/format.h>

#include <skein/cluster/node/doctor/doctor.h>
#include <skein/cluster/node/rules/cautious_start.h>

namespace skein::member {

namespace {

// Any in-sync replica can be promoted safely, but if the one with the highest offset wins, the others need no
// full sync. So a replica waits up to kMemberOffsetWait to learn the others' offsets, plus kMemberRankDelay
// for each replica that ranks above it.
constexpr milliseconds kMemberOffsetWait{200};
constexpr milliseconds kMemberRankDelay{500};
// After all members of the in-sync set have restarted, the shard waits this long to hear from its other
// nodes, which may have newer data.
constexpr milliseconds kNonMemberWait{2000};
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
  return uses_.records.follows_own_shard() &&
         (topology_.node(self().primary).is_voter() || uses_.moves.has_arriving_slots_shown());
}

void Succession::update(Now now) {
  ShardRecords& records = uses_.records;
  align_roles(now);
  const insync::Record* record = records.record();
  const bool has_restarted = record != nullptr && records.has_restarted(record->primary());
  const bool is_vacant = has_restarted || (record != nullptr && records.is_down(record->primary().node));
  if (!is_vacant || std::exchange(seen_record_, record->id) != record->id) {
    vacant_since_ = recovering_since_ = std::nullopt;
    copy_source_.reset();
    records.set_candidacy(std::nullopt);
    forgotten_.clear();
  }
  if (record == nullptr || records.leads()) return;

  Action action = is_vacant ? fill_vacancy(now) : Action::kWait;
  const bool is_requested = uses_.mf_state.may_elect() && records.is_member() && has_slots_to_claim();
  if (is_requested) action = Action::kFailOver;
  const bool is_forced = is_requested || has_restarted;
  if (action == Action::kWait || is_forced != uses_.proposals.is_forced()) uses_.proposals.withdraw();
  if (action != Action::kWait && uses_.proposals.is_ready(now.mono)) propose_self(action, is_forced, now);
}

Succession::Action Succession::fill_vacancy(Now now) {
  ShardRecords& records = uses_.records;
  vacant_since_ = vacant_since_.value_or(now.mono);
  awaited_ = {};
  for (const insync::Member& member : records.record()->members) {
    if (is_forgotten(member.node, now.mono)) forgotten_.insert(member.node);
  }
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
    return may_be_intact(member, now.mono);
  });
  return has_member ? choose_among_members(now) : choose_after_restarts(now);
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
  // Count only keys in this shard's slots, because a replica that has changed shards may still have the other
  // shard's keys.
  if (const std::pair stamp(topology_.revision(), keys_.total_keys());
      std::exchange(keys_stamp_, stamp) != stamp) {
    const NodeIndex owner = self().primary.is_none() ? kSelf : self().primary;
    has_shard_keys_ = !topology_.node(owner).is_voter() && keys_.total_keys() > 0;
    topology_.slots_of(owner).for_each(
        [&](Slot slot) { has_shard_keys_ = has_shard_keys_ || keys_.keys_in(slot) > 0; });
  }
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
    if (may_be_intact(member, now) || is_unheard || (other && other->data.is_loading)) {
      own.is_recovering = false;
      awaited_ = member.node;
    }
    if (other && other->data.loaded_position && other->data.is_comparable &&
        keys_.is_ahead_of(*other->data.loaded_position))
      own.is_comparable = true;
  }
  own.is_comparable = own.is_comparable && !data_.has_diverged && !records.has_abandoned_data() &&
                      (has_shard_keys_ || !records.has_foreign_data());
  own.has_data = data_.is_whole && (has_shard_keys_ || (own.is_comparable && own.offset != ReplOffset{}));
  return own;
}

Succession::Action Succession::choose_among_members(Now now) {
  const ShardRecords& records = uses_.records;
  const auto merit = [](const Candidate& one) {
    return std::tuple(one.data.can_be_elected && !one.data.is_loading, one.data.offset, one.member.node);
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
    if (merit(*other) > merit(own)) delay += kMemberRankDelay;
    if (!best_other || merit(*other) > merit(*best_other)) best_other = other;
  }
  if (now.mono - *vacant_since_ < delay) return Action::kWait;
  if (records.is_member() && own.data.can_be_elected && data_.is_whole) return Action::kFailOver;
  if (best_other) copy_from(*best_other, now);
  return Action::kWait;
}

// Chooses the node with the newest data as primary after all in-sync members have restarted. Each member had
// all acknowledged writes when it stopped. If any member's files still have those writes, so does every
// dataset with the same history and at least the same offset.
Succession::Action Succession::choose_after_restarts(Now now) {
  const ShardRecords& records = uses_.records;
  Candidate best{records.me(), *records.candidacy()};
  if (!best.data.is_recovering || best.data.is_loading) return Action::kWait;
  recovering_since_ = recovering_since_.value_or(now.mono);
  // On a tie the owner of the slots wins, so that a restart of the whole cluster moves no role.
  const auto merit = [&](const Candidate& one) {
    const insync::Candidacy& data = one.data;
    return std::tuple(data.has_data, data.has_data && data.is_comparable,
                      data.has_data ? data.offset : ReplOffset{},
                      topology_.node(topology_.find(one.member.node)).is_primary(), data.can_be_elected,
                      one.member.node);
  };
  NodeId unheard;
  bool is_loading = false;
  each_other([&](NodeIndex index) {
    const NodeId& id = topology_.node(index).id;
    if (!records.is_in_shard(id)) return;
    const auto other = candidate(id);
    const bool counts = other && (records.record()->find(id) != nullptr || !records.is_unreachable(id));
    if (!counts || other->data.is_loading || (!other->data.is_recovering && !other->data.is_comparable))
      unheard = id;
    is_loading = is_loading || (counts && other->data.is_loading);
    if (counts && merit(*other) > merit(best)) best = *other;
  });
  // If no node has reported any data, wait longer for the missing nodes. A replica that returned later would
  // full-sync from the empty primary and lose its data.
  const milliseconds wait =
      best.data.has_data ? kNonMemberWait : CautiousStart::longest_wait(settings_.node_timeout);
  if (!unheard.is_none() && (now.mono - *recovering_since_ < wait || (is_loading && !best.data.has_data))) {
    awaited_ = unheard;
    return Action::kWait;
  }
  if (best.member == records.me()) return best.data.can_be_elected ? Action::kRecover : Action::kWait;
  awaited_ = best.member.node;
  copy_from(best, now);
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
  std::erase_if(next.members, [&](const insync::Member& member) {
    const auto& status = std::as_const(records).peer(member.node).status;
    return member.node == self().id || !may_be_intact(member, now.mono) || (status && status->is_leaving);
  });
  next.members.insert(next.members.begin(), records.me());
  next.acceptors = uses_.proposals.choose_acceptors(next.members.size()).value_or(next.acceptors);
  if (!uses_.proposals.undecided_since()) {
    uses_.decisions.decide(
        EventLevel::kWarning, action == Action::kRecover ? "kSyncRecovery" : "kSyncFailover",
        action == Action::kRecover
            ? "Every member of the in-sync set has restarted, and this node has the newest data, so it proposes "
              "itself as primary. Acknowledged writes may be lost, unless a member saved at shutdown or uses "
              "'appendfsync always'"
            : "This node has every acknowledged write and proposes itself as the shard's primary",
        now);
  }
  uses_.proposals.propose(std::move(next), is_forced, now);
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
