#include "elections.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include <skein/base/assert.h>
#include <skein/base/text.h>
#include <skein/sentinel/hello.h>
#include <skein/sentinel/promotion.h>

namespace skein::sentinel {

namespace {

// These constants stop a bogus message from exhausting the epochs. Any received epoch below kFarEpoch is
// accepted; real failovers never get that far. A higher epoch is accepted only if it exceeds this Sentinel's
// epoch by at most kFewEpochs, which still lets elections advance the epoch.
constexpr std::uint64_t kFarEpoch = 1ULL << 62;
constexpr std::uint64_t kFewEpochs = 1ULL << 20;

}  // namespace

bool Elections::is_credible(Epoch epoch) const {
  return epoch.value < kFarEpoch || epoch.value <= state_.current_epoch.value + kFewEpochs;
}

void Elections::learn_epoch(Epoch epoch, const Shard& shard) {
  if (epoch <= state_.current_epoch) return;
  state_.current_epoch = epoch;
  state_.save_soon();
  state_.emit_text(Level::kWarning, "+new-epoch", &shard, fmt::format("{}", epoch.value));
}

Elections::Vote Elections::vote(Shard& shard, Epoch epoch, const std::string& candidate) {
  if (!is_credible(epoch) || !is_run_id(candidate)) return {};
  learn_epoch(epoch, shard);
  const bool is_own = equals_ignore_case(candidate, state_.run_id);
  if (!is_own && (has_other_leader(shard, candidate) || would_lose_data(shard)))
    return {shard.vote, shard.vote_epoch};
  // This Sentinel also must not vote for itself while another leader may be active, because two leaders could
  // be elected. The check is skipped once the primary has been replaced, which clears `shard.vote`.
  if (is_own && !shard.vote.empty() && has_other_leader(shard, candidate))
    return {shard.vote, shard.vote_epoch};
  if (shard.vote_epoch < epoch && state_.current_epoch <= epoch) grant(shard, candidate, is_own);
  return {shard.vote, shard.vote_epoch};
}

void Elections::grant(Shard& shard, const std::string& candidate, bool is_own) {
  SKEIN_ASSERT(shard.vote_epoch < state_.current_epoch);           // Invariant 1: one vote per epoch.
  SKEIN_ASSERT(is_own || shard.step <= FailoverStep::kWaitStart);  // Invariant 2: a leader elects no other.
  shard.vote = candidate;
  shard.vote_epoch = state_.current_epoch;
  state_.save();
  state_.emit_text(Level::kWarning, "+vote-for-leader", &shard,
                   fmt::format("{} {}", shard.vote, shard.vote_epoch.value));
  // Give the other Sentinel time to finish its failover before this one starts an attempt.
  if (!is_own) {
    shard.last_attempt = state_.now_with_jitter();
    shard.voted_at = state_.now.mono;
  }
}

void Elections::expire_vote(Shard& shard) {
  if (!shard.voted_at || state_.since(*shard.voted_at) < state_.periods.election / 2) return;
  shard.voted_at.reset();
  if (!shard.vote.empty()) state_.save_soon();
}

void Elections::on_withdrawal(Shard& shard, const Withdrawal& withdrawal) {
  if (!equals_ignore_case(shard.vote, withdrawal.run_id) || shard.vote_epoch > withdrawal.epoch ||
      shard.in_failover() || !shard.last_attempt)
    return;
  state_.warn(fmt::format("Sentinel {} has withdrawn its failover of '{}'", withdrawal.run_id, shard.name));
  shard.last_attempt.reset();
  shard.voted_at.reset();
  state_.save_soon();
}

// Returns whether this Sentinel, or another one that it recently voted for, is about to promote a replica.
// Voting for `candidate` in a newer epoch could then elect a second leader.
bool Elections::has_other_leader(const Shard& shard, const std::string& candidate) const {
  if (shard.in_failover() && shard.step != FailoverStep::kWaitStart) return true;
  return shard.voted_at && state_.since(*shard.voted_at) < state_.periods.election / 2 &&
         !equals_ignore_case(shard.vote, candidate);
}

// Returns whether to withhold the vote because no replica has the primary's data. A redis-sentinel would
// promote such a replica without waiting for the primary to return.
bool Elections::would_lose_data(const Shard& shard) const {
  const auto& replicas = shard.replicas;
  const bool all_lack_it = std::all_of(replicas.begin(), replicas.end(), [](const auto& replica) {
    return !replica->is_down && !replica->is_loading && replica->lacks_data;
  });
  if (replicas.empty() || !all_lack_it) return false;
  if (!shard.primary->is_down) return true;
  // Start granting votes shortly before the wait for the primary ends, because the other Sentinels' deadlines
  // differ slightly from ours.
  const auto until = data_wait_deadline(shard, state_.periods, state_.now.mono);
  return until && *until - state_.now.mono > state_.periods.election / 2;
}

std::optional<std::string> Elections::leader(Shard& shard, Epoch epoch) {
  std::map<std::string, std::size_t> votes;
  for (const auto& sentinel : shard.sentinels) {
    if (!sentinel->vote.empty() && sentinel->vote_epoch == state_.current_epoch) ++votes[sentinel->vote];
  }
  const auto fewer = [](const auto& a, const auto& b) { return a.second < b.second; };
  const auto favourite = std::max_element(votes.begin(), votes.end(), fewer);
  const Vote ours = vote(shard, epoch, favourite == votes.end() ? state_.run_id : favourite->first);
  if (!ours.leader.empty() && ours.epoch == epoch) ++votes[ours.leader];
  const auto winner = std::max_element(votes.begin(), votes.end(), fewer);
  if (winner == votes.end()) return std::nullopt;
  if (winner->second < shard.votes_needed()) return std::nullopt;
  return winner->first;
}

}  // namespace skein::sentinel
