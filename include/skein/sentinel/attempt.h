// Decides when a Sentinel may start another failover attempt.
//
// Two Sentinels must not lead a failover at the same time. A Sentinel that has started a failover, or voted
// for another leader, therefore waits twice failover-timeout, unless it learns earlier that the attempt
// failed.
#pragma once

#include <cstdint>
#include <string>

#include <skein/base/time.h>
#include <skein/sentinel/settings.h>
#include <skein/sentinel/shard.h>

namespace skein::sentinel {

// Returns whether the last failover that this Sentinel started or voted for has ended. That is the case once
// every other Sentinel has reported, after the attempt began, that it is not leading a failover. A Sentinel
// that is down need not report, unless this Sentinel voted for it.
[[nodiscard]] bool is_attempt_over(const Shard& shard, const Periods& periods, MonoTime now);

// Returns whether the last attempt ended without a promotion and the primary has replied since. Such an
// attempt must not delay the next failover.
[[nodiscard]] bool is_attempt_forgotten(const Shard& shard, const Periods& periods, MonoTime now);

enum class NextAttempt : std::uint8_t {
  kNow,
  kNoData,  // The eligible replicas lack the primary's data, so the primary is given time to return.
  // A replica has just synced from the primary, although the primary has not replied to this Sentinel yet.
  kPrimaryIsBack,
  kTooSoon,
  kAnotherMayLead,
  kNoCandidate,  // A retry would fail because no replica can be promoted.
  kNoMajority,   // A retry would fail because too few Sentinels are reachable.
};
// Decides whether a failover may start now. Call it while the primary is down.
[[nodiscard]] NextAttempt check_next_attempt(const Shard& shard, const Periods& periods, MonoTime now);

// If two Sentinels receive SENTINEL FAILOVER at the same time, only one may proceed. A forced failover needs
// no votes, so each Sentinel asks the others whether they are leading one.
enum class ForcedVerdict : std::uint8_t {
  kLead,
  kWait,   // A reachable Sentinel has not replied yet, or has not yet aborted its competing failover.
  kYield,  // Another Sentinel is leading a failover.
};
[[nodiscard]] ForcedVerdict check_forced_failover(const Shard& shard, const std::string& own_id,
                                                  MonoTime now);
// Returns how much SENTINEL FAILOVER adds to its epoch. If all other Sentinels have said whether they are
// leading a failover, the result is 0. Otherwise a silent Sentinel may be leading one too, and two
// configurations with the same epoch would never converge. To give each leader a different epoch, the result
// is then the number of Sentinels whose ID is lower than `own_id`.
[[nodiscard]] std::uint64_t epochs_to_skip(const Shard& shard, const std::string& own_id);

// Both delays count from the start of the last failover attempt. After the minimum delay the Sentinel retries
// if the failover can succeed; after the maximum delay it retries unconditionally.
[[nodiscard]] milliseconds min_retry_delay(const ShardSettings& settings, const Periods& periods);
[[nodiscard]] milliseconds max_retry_delay(const ShardSettings& settings);

}  // namespace skein::sentinel
