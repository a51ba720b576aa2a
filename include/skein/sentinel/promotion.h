// Which replica takes over: the same choice as redis-sentinel's, with a reason for each that is passed over,
// and never at the cost of a data set that somebody has.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <skein/base/time.h>
#include <skein/sentinel/shard.h>

namespace skein::sentinel {

enum class Fitness : std::uint8_t {
  kFit,
  kUnrelated,  // another server has its address
  kDown,
  kDisconnected,
  kSilent,         // no answer to the last five PINGs
  kNeverPromoted,  // its priority is 0
  kInfoTooOld,
  kCutOffTooLong,  // it had lost its primary long before that was down
  kLoading,
  kLacksData,  // it has never had a whole data set of its primary
  kUndecided,  // promoted by hand, and another one has writes that it lacks
};
[[nodiscard]] std::string_view fitness_text(Fitness fitness);

[[nodiscard]] Fitness judge_fitness(const Instance& replica, const Periods& periods, MonoTime now);
// "10.0.0.2:6379 is down; 10.0.0.3:6379 ..."; empty: there are none.
[[nodiscard]] std::string reasons_against(const Shard& shard, const Periods& periods, MonoTime now);

// A replica that the primary follows itself, and that is a primary: whoever had them do so has told nobody
// yet.
[[nodiscard]] std::shared_ptr<Instance> find_successor(const Shard& shard);

// Only replicas without the primary's data could take over, and the primary gets until then to come
// back with them. Nothing: it is not so, it is over, or a person does not want to wait.
[[nodiscard]] std::optional<MonoTime> data_awaited_until(const Shard& shard, const Periods& periods,
                                                         MonoTime now);

// Whom a person has promoted, or the successor, if there is one. Of the fit ones that with the lowest
// priority, then the most data, then a disk that works, then the lowest run id. Where the primary's data are
// awaited no longer, one that was cut off long ago, then one without any, unless another that runs has them.
// Null: there is none.
[[nodiscard]] std::shared_ptr<Instance> choose_replica(const Shard& shard, const Periods& periods,
                                                       MonoTime now);

}  // namespace skein::sentinel
