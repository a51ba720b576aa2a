// Whether a failover that was tried before stands in the way of the next one.
//
// Two Sentinels are not to lead at once. So whoever has begun a failover, or has voted for another to lead
// one, leaves that attempt its time: twice failover-timeout, or until it is known to have come to nothing.
#pragma once

#include <cstdint>
#include <string>

#include <skein/base/time.h>
#include <skein/sentinel/settings.h>
#include <skein/sentinel/shard.h>

namespace skein::sentinel {

// Nobody leads a failover that this Sentinel has begun or voted for: each of the others has said so since,
// unless it does not answer and has no vote of ours.
[[nodiscard]] bool is_attempt_over(const Shard& shard, const Periods& periods, MonoTime now);

// The attempt promoted nobody, and the primary has answered since: the next failure has nothing to do with
// it.
[[nodiscard]] bool is_attempt_forgotten(const Shard& shard, const Periods& periods, MonoTime now);

enum class NextAttempt : std::uint8_t {
  kNow,
  kNoData,         // the replicas lack the primary's, which gets some time to come back
  kPrimaryIsBack,  // as a replica has just copied from it, though it does not answer us yet
  kTooSoon,
  kAnotherMayLead,
  kNoHeir,      // it would come to nothing again
  kNoMajority,  // the same
};
// While the primary is down.
[[nodiscard]] NextAttempt judge_next_attempt(const Shard& shard, const Periods& periods, MonoTime now);

// Of two who are told by hand to fail over at the same time one goes on. Nobody's votes are needed for that,
// so the others are asked whether they lead.
enum class ByHand : std::uint8_t {
  kLead,
  kWait,     // until all who answer have said so, and one with a higher id has given way
  kGiveWay,  // another leads
};
[[nodiscard]] ByHand judge_failover_by_hand(const Shard& shard, const std::string& own_id, MonoTime now);
// A Sentinel that has not answered may lead, too, and of two failovers with one epoch neither ever gives way.
// So one epoch is left out for each Sentinel with a lower id.
[[nodiscard]] std::uint64_t epochs_to_leave(const Shard& shard, const std::string& own_id);

// Since the last attempt began: from the first time on a next one begins if it can succeed, from the second
// on in any case.
[[nodiscard]] milliseconds shortest_pause(const ShardSettings& settings, const Periods& periods);
[[nodiscard]] milliseconds longest_pause(const ShardSettings& settings);

}  // namespace skein::sentinel
