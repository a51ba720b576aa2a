#include <skein/base/assert.h>
#include <skein/cluster/node/rules/own_stall.h>
#include <skein/cluster/node/rules/recovery.h>

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace skein {

namespace {

using CopyList = std::vector<const ShardCopy*>;
using CopyState = ShardCopy::State;

bool holds_data(const ShardCopy& copy) {
  return copy.has_data || (copy.state == CopyState::kLoading && copy.version);
}

// A dataset without keys has a version worth ranking only if writes have emptied it.
bool is_versioned(const ShardCopy& copy) {
  return copy.version && (holds_data(copy) || copy.last_write != ReplOffset{});
}

bool has_unversioned_data(const ShardCopy& copy) { return copy.has_data && !copy.version; }

std::optional<DatasetRank::Fallback> fallback_rank(const ShardCopy& copy) {
  return holds_data(copy) ? std::optional(copy.fallback) : std::nullopt;
}

bool outranks(const ShardCopy& copy, const ShardCopy& other, bool uses_versions) {
  // A dataset that writes have emptied beats older keys, unless an operator has restored those.
  if (!holds_data(copy) && (!holds_data(other) || other.is_placed)) return false;
  DatasetRank rank = copy.rank();
  if (!uses_versions || !is_versioned(copy) || !is_versioned(other)) rank.position.reset();
  return has_newer_data(rank, other.rank());
}

// Applies R5. Versions rule out every copy that another has superseded. The versioned copies that remain have
// the same data, so the fallback rank matters only if there is unversioned data too.
const ShardCopy& choose_copy(const CopyList& copies, bool uses_versions) {
  CopyList newest = copies;
  std::erase_if(newest, [&](const ShardCopy* copy) {
    return uses_versions && std::ranges::any_of(copies, [&](const ShardCopy* other) {
             return is_versioned(*copy) && is_versioned(*other) && outranks(*other, *copy, true);
           });
  });
  const bool needs_fallback = !uses_versions || std::ranges::any_of(newest, [](const ShardCopy* copy) {
    return has_unversioned_data(*copy);
  });
  // The owner wins a tie, so that a restart of the whole cluster moves no role.
  return *std::ranges::max(newest, {}, [&](const ShardCopy* copy) {
    return std::tuple(holds_data(*copy), needs_fallback ? fallback_rank(*copy) : std::nullopt, copy->is_owner,
                      uses_versions && is_versioned(*copy), copy->state == CopyState::kLoaded,
                      copy->can_be_elected, !copy->is_flawed, uses_versions ? copy->version : std::nullopt,
                      copy->node);
  });
}

// If the best replica fails to take over, the other replicas that have more than the owner get their turn.
const ShardCopy& choose_working_copy(CopyList copies, bool uses_versions) {
  const ShardCopy* best = &choose_copy(copies, uses_versions);
  while (best->failed_handovers > 0) {
    std::erase_if(copies,
                  [&](const ShardCopy* copy) { return copy->failed_handovers >= best->failed_handovers; });
    const ShardCopy& next = choose_copy(copies, uses_versions);
    if (next.is_owner) break;
    best = &next;
  }
  return *best;
}

}  // namespace

DatasetRank ShardCopy::rank() const {
  return {version ? std::optional(DatasetPosition::of(*version, last_write)) : std::nullopt,
          fallback_rank(*this)};
}

// The result of comparing the copies. It does not depend on any timer.
struct Recovery::Survey {
  Survey(const Situation& present, std::span<const ShardCopy> copies) : situation(present) {
    for (const ShardCopy& copy : copies) {
      // All nodes of a synchronous shard choose for themselves, so they must use the same ranking.
      if (situation.is_synchronous && has_unversioned_data(copy)) uses_versions = false;
      if (copy.is_owner) owner_has_data = copy.has_data;
      if (copy.is_owner && copy.state == CopyState::kLoaded) has_loaded_owner = true;
      if (copy.is_member && copy.has_reported) has_restarted_member = true;
      if (copy.is_synced && copy.has_data && copy.state == CopyState::kLoaded) has_synced_replica = true;
    }
    CopyList available;
    for (const ShardCopy& copy : copies) {
      const bool is_unknown = copy.state == CopyState::kUnreported && !copy.has_data && !copy.has_reported;
      if (copy.state == CopyState::kSilent || is_unknown || skips_load(copy)) continue;
      available.push_back(&copy);
      highest = std::max(highest, copy.version);
    }
    winner = &choose_working_copy(std::move(available), uses_versions);
    has_proof = uses_versions && std::ranges::any_of(copies, [&](const ShardCopy& copy) {
                  return copy.sealed && highest >= copy.sealed;
                });
  }

  // Lets an overdue replica win against the owner. Returns whether there is such a replica.
  bool prefer_overdue_replica(std::span<const ShardCopy> copies) {
    CopyList overdue;
    for (const ShardCopy& copy : copies) {
      if (copy.is_overdue && copy.state == CopyState::kLoaded && copy.can_be_elected)
        overdue.push_back(&copy);
    }
    if (overdue.empty()) return false;
    if (winner->is_owner) winner = &choose_copy(overdue, uses_versions);
    return true;
  }

  // A synced replica would win an election, which does not wait for loading nodes either.
  [[nodiscard]] bool skips_load(const ShardCopy& copy) const {
    return copy.state == CopyState::kLoading && has_synced_replica && !copy.is_owner;
  }

  // Returns whether more information about this copy could change the winner, or the winner is not ready.
  [[nodiscard]] bool is_undecided(const ShardCopy& copy) const {
    if (copy.state == CopyState::kLoaded) return copy.is_fallback_pending && !uses_versions;
    const bool is_known = copy.state == CopyState::kLoading ? uses_versions && copy.version && winner->version
                                                            : copy.has_reported;
    return !is_known || &copy == winner || outranks(copy, *winner, uses_versions);
  }

  Situation situation;
  bool uses_versions = true;
  bool owner_has_data = false;
  bool has_loaded_owner = false;
  bool has_restarted_member = false;
  bool has_synced_replica = false;
  bool has_proof = false;
  std::optional<DataVersion> highest;  // The winner has all writes of this version.
  const ShardCopy* winner = nullptr;
};

void Recovery::on_sync_request(const DataVersion& version, MonoTime now) {
  if (version.offset <= ReplOffset{}) return;
  if (!request_) request_ = SyncRequest{version, now};
  request_->version = std::max(request_->version, version);
}

void Recovery::exclude_stall(MonoTime now) {
  const nanoseconds stall = take_own_stall(updated_at_, now, seconds{1});
  if (stall <= nanoseconds{0}) return;
  begun_ += stall;
  held_at_ += stall;
  majority_since_ += stall;
  if (data_seen_at_ != MonoTime{}) data_seen_at_ += stall;
  for (auto& [node, presence] : presence_) presence.until += stall;
  stall_ends_ = now + milliseconds{500};
}

// sync-recovery-timeout counts from when a member was last present. Only its first load counts as presence,
// or a member that crashes in every load would keep the shard down. Any other node counts as present when it
// first answers without a report, because it may have data.
void Recovery::note_presence(const ShardCopy& copy) {
  if (copy.is_member ? copy.state == CopyState::kLoaded || copy.state == CopyState::kLoading
                     : copy.state == CopyState::kUnreported) {
    Presence& presence = presence_.try_emplace(copy.node, updated_at_, copy.incarnation).first->second;
    if (presence.incarnation != copy.incarnation) presence.was_interrupted = true;
    if (copy.state == CopyState::kLoaded || !presence.was_interrupted) presence.until = updated_at_;
  } else if (const auto known = presence_.find(copy.node); known != presence_.end()) {
    // A packet from before a member's first report can arrive after it, on the other link.
    if (copy.state != CopyState::kUnreported) known->second.was_interrupted = true;
  }
}

MonoTime Recovery::last_present(const ShardCopy& copy) const {
  const auto known = presence_.find(copy.node);
  return known == presence_.end() ? begun_ : known->second.until;
}

const RecoveryDecision& Recovery::update(const Situation& situation, std::span<const ShardCopy> copies) {
  exclude_stall(situation.now);
  Survey survey(situation, copies);
  // Redis replaces a loading primary after the node timeout too.
  const bool owner_is_slow = situation.is_owner_loading && survey.prefer_overdue_replica(copies);
  const bool has_unreported = std::ranges::count(copies, CopyState::kUnreported, &ShardCopy::state) > 0;
  unreported_since_ =
      has_unreported ? std::optional(unreported_since_.value_or(situation.now)) : std::nullopt;
  if (request_ && std::ranges::any_of(copies, [&](const ShardCopy& copy) {
        return copy.state != CopyState::kLoading && copy.version >= request_->version;
      }))
    request_.reset();

  if (!situation.is_synchronous && (!situation.has_majority || !survey.winner->is_owner))
    held_at_ = situation.now;
  if (!situation.has_majority) majority_since_ = situation.now;
  if (!situation.has_majority || survey.winner->is_owner) outdated_since_ = situation.now;
  // A copy that has reported data and then fallen silent gets the whole wait again, and this node may be the
  // one that is partitioned.
  if (holds_data(*survey.winner) || (data_seen_at_ != MonoTime{} && !situation.has_majority))
    data_seen_at_ = situation.now;
  decision_ = {.winner = survey.winner->node, .has_proof = survey.has_proof, .owner_is_slow = owner_is_slow};
  for (const ShardCopy& copy : copies) {
    note_presence(copy);
    if (copy.is_owner && owner_is_slow) continue;
    if (survey.is_undecided(copy) && !await_copy(survey, copy)) decision_.skipped = copy.node;
  }
  // R5: the winner is a node that answers. R6: a member that has never reported is skipped only with proof or
  // after a timeout.
  SKEIN_ASSERT(survey.winner->state != CopyState::kSilent);
  SKEIN_ASSERT(decision_.wait != RecoveryWait::kNone || decision_.has_proof || decision_.drops_members ||
               std::ranges::none_of(copies, [](const ShardCopy& copy) {
                 return copy.is_member && copy.state == CopyState::kSilent && !copy.has_reported;
               }));
  decision_.expects_newer =
      request_ && situation.now - request_->first_at < long_wait(situation.node_timeout);
  return decision_;
}

bool Recovery::await(RecoveryWait reason, const ShardCopy& copy, MonoTime since,
                     std::optional<milliseconds> limit) {
  if (limit && updated_at_ - since >= *limit && updated_at_ >= stall_ends_) return false;
  if (reason > decision_.wait) {
    decision_.wait = reason;
    decision_.awaited = copy.node;
    decision_.limit = limit;
  }
  return true;
}

bool Recovery::await_copy(const Survey& survey, const ShardCopy& copy) {
  const milliseconds longest = long_wait(survey.situation.node_timeout);
  if (copy.state == CopyState::kLoaded) return await(RecoveryWait::kReport, copy, held_at_, kShortWait);
  if (copy.state == CopyState::kLoading) {
    if (survey.skips_load(copy))
      return request_ && await(RecoveryWait::kReport, copy, request_->first_at, longest);
    held_at_ = updated_at_;
    return await(RecoveryWait::kLoad, copy, updated_at_, std::nullopt);
  }
  if (copy.is_member && !survey.has_proof) return await_unproven_member(survey, copy);
  // This wait has a limit because a node that can send packets but not receive them never reports.
  if (copy.state == CopyState::kUnreported)
    return await(RecoveryWait::kReport, copy, unreported_since_.value_or(begun_), longest);
  return (request_ && await(RecoveryWait::kSyncRequester, copy, request_->first_at, longest)) ||
         await_silent_node(survey, copy);
}

// Rule 10 of synchronous replication: this member may be the only node with every acknowledged write. Rule A4
// limits the wait wherever Redis would serve: once the primary is back, or if data of any age may be
// promoted.
bool Recovery::await_unproven_member(const Survey& survey, const ShardCopy& copy) {
  const Situation& situation = survey.situation;
  MonoTime since = last_present(copy);
  std::optional<milliseconds> limit;
  if (situation.member_timeout > milliseconds{0} && survey.has_restarted_member) {
    limit = std::max(situation.member_timeout, kShortWait);
  } else if (situation.is_automatic &&
             (survey.has_loaded_owner || (situation.allows_any_age && survey.has_restarted_member))) {
    limit = long_wait(situation.node_timeout);
    since = std::max(since, majority_since_);
  }
  if (!await(RecoveryWait::kMember, copy, since, limit)) {
    decision_.drops_members = true;
    return false;
  }
  held_at_ = updated_at_;
  return true;
}

bool Recovery::await_silent_node(const Survey& survey, const ShardCopy& copy) {
  const Situation& situation = survey.situation;
  const ShardCopy& winner = *survey.winner;
  const milliseconds longest = long_wait(situation.node_timeout);
  const auto wait = [&](MonoTime since, milliseconds limit) {
    return await(RecoveryWait::kSilentNode, copy, since, limit);
  };
  if (situation.is_synchronous) {
    if (survey.has_proof) return wait(begun_, copy.is_member ? situation.node_timeout : kShortWait);
    if (!holds_data(winner)) return wait(std::max({held_at_, data_seen_at_, last_present(copy)}), longest);
    return wait(held_at_, copy.is_failed ? kShortWait : std::max(situation.node_timeout, kShortWait));
  }
  // A short wait is enough for an owner that has no reason to doubt its data, because recovery stays open.
  if (winner.is_owner) return wait(held_at_, winner.has_data && !copy.has_reported ? kShortWait : longest);
  // A handover is final, so a restarted replica gets it only after the others have had time to start.
  const bool may_be_starting = !copy.has_reported && (!copy.is_failed || !survey.owner_has_data);
  if (may_be_starting && !survey.has_synced_replica && wait(begun_, longest)) return true;
  // When a partition heals, the replica that answers first need not be the best.
  return wait(outdated_since_, kShortWait);
}

std::string_view RecoveryDecision::state_name() const {
  switch (wait) {
    case RecoveryWait::kNone: return "promoting";
    case RecoveryWait::kSilentNode: return "waiting-for-node";
    case RecoveryWait::kSyncRequester:
    case RecoveryWait::kReport: return "waiting-for-report";
    case RecoveryWait::kLoad: return "waiting-for-load";
    case RecoveryWait::kMember: return "waiting-for-member";
  }
  return "";
}

}  // namespace skein
