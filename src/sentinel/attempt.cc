#include <skein/sentinel/attempt.h>

#include <algorithm>

#include <skein/sentinel/promotion.h>

namespace skein::sentinel {

namespace {

bool has_just_synced(const Shard& shard, MonoTime now) {
  return std::any_of(shard.replicas.begin(), shard.replicas.end(), [&](const auto& replica) {
    return replica->got_data > shard.primary->went_down &&
           now - replica->got_data < shard.settings.down_after;
  });
}

}  // namespace

milliseconds min_retry_delay(const ShardSettings& settings, const Periods& periods) {
  return 2 * std::min(periods.election, settings.failover_timeout);
}

milliseconds max_retry_delay(const ShardSettings& settings) { return 2 * settings.failover_timeout; }

bool is_attempt_over(const Shard& shard, const Periods& periods, MonoTime now) {
  if (shard.in_failover()) return false;
  return std::all_of(shard.sentinels.begin(), shard.sentinels.end(), [&](const auto& other) {
    if (other->is_down && other->run_id != shard.vote) return true;
    return other->leads == Instance::Leading::kNothing && other->leads_heard > shard.last_attempt &&
           now - other->leads_heard <= 5 * periods.ask;
  });
}

bool is_attempt_forgotten(const Shard& shard, const Periods& periods, MonoTime now) {
  const Instance& primary = *shard.primary;
  return shard.last_attempt && !primary.is_down && primary.link->last_good > *shard.last_attempt &&
         is_attempt_over(shard, periods, now);
}

ForcedVerdict check_forced_failover(const Shard& shard, const std::string& own_id, MonoTime now) {
  constexpr seconds kTimeout{3};
  const bool is_late = now - shard.step_since > kTimeout;
  bool is_clear = true;
  for (const auto& other : shard.sentinels) {
    if (other->is_down || !other->link->is_open()) continue;
    const bool has_answered = other->leads_heard >= shard.step_since;
    // The other Sentinel has already promoted a replica, and its hello message has not arrived yet.
    if (has_answered && other->config_epoch > shard.config_epoch) return ForcedVerdict::kYield;
    if (has_answered && other->leads == Instance::Leading::kToPromotion) {
      if (is_late || other->run_id < own_id) return ForcedVerdict::kYield;
      is_clear = false;
    }
    // If another Sentinel has not replied or is still collecting votes, wait for it, but only until kTimeout.
    // An election that takes longer has probably failed.
    if (!has_answered || other->leads == Instance::Leading::kToElection) is_clear = false;
  }
  return is_clear || is_late ? ForcedVerdict::kLead : ForcedVerdict::kWait;
}

std::uint64_t epochs_to_skip(const Shard& shard, const std::string& own_id) {
  const auto& others = shard.sentinels;
  if (std::all_of(others.begin(), others.end(),
                  [&](const auto& one) { return one->leads_heard >= shard.step_since; }))
    return 0;
  return static_cast<std::uint64_t>(
      std::count_if(others.begin(), others.end(), [&](const auto& one) { return one->run_id < own_id; }));
}

NextAttempt check_next_attempt(const Shard& shard, const Periods& periods, MonoTime now) {
  if (data_wait_deadline(shard, periods, now)) return NextAttempt::kNoData;
  if (has_just_synced(shard, now)) return NextAttempt::kPrimaryIsBack;
  if (!shard.last_attempt || now - *shard.last_attempt >= max_retry_delay(shard.settings))
    return NextAttempt::kNow;
  if (now - *shard.last_attempt < min_retry_delay(shard.settings, periods)) return NextAttempt::kTooSoon;
  if (!is_attempt_over(shard, periods, now)) return NextAttempt::kAnotherMayLead;
  const auto voters = 1 + std::count_if(shard.sentinels.begin(), shard.sentinels.end(),
                                        [](const auto& other) { return !other->is_down; });
  if (static_cast<std::size_t>(voters) < shard.votes_needed()) return NextAttempt::kNoMajority;
  if (choose_replica(shard, periods, now) == nullptr) return NextAttempt::kNoCandidate;
  return NextAttempt::kNow;
}

}  // namespace skein::sentinel
