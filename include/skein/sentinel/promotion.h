// Selects the replica to promote. Unlike in redis-sentinel, the ranking compares replication histories,
// each rejected replica gets a reason, and a replica without data is not selected while another running
// server has the data.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <skein/base/time.h>
#include <skein/sentinel/shard.h>

namespace skein::sentinel {

enum class Eligibility : std::uint8_t {
  kEligible,
  kUnrelated,  // An unrelated server now has the replica's address.
  kDown,
  kDisconnected,
  kSilent,  // The replica has not answered the last five PINGs.
  kPriorityZero,
  kInfoTooOld,
  kLinkDownTooLong,  // The replication link broke long before the primary went down.
  kLoading,
  kLacksData,  // The replica has no complete copy of its primary's dataset.
  kUndecided,  // The replica was promoted manually, but lacks writes that another server has.
};
[[nodiscard]] std::string_view eligibility_text(Eligibility fitness);

[[nodiscard]] Eligibility check_replica(const Instance& replica, const Periods& periods, MonoTime now);
// Describes each replica's eligibility, as in "10.0.0.2:6379 is down; 10.0.0.3:6379 ...". Returns an empty
// string if there are no replicas.
[[nodiscard]] std::string describe_replicas(const Shard& shard, const Periods& periods, MonoTime now);

// If the monitored primary now replicates from one of its replicas, and that replica reports the primary
// role, returns that replica. This happens in a failover that has not been announced yet. Otherwise returns
// null.
[[nodiscard]] std::shared_ptr<Instance> find_successor(const Shard& shard);

// If the only eligible replicas lack the primary's data, returns the deadline until which the failover waits
// for the primary to return. Returns nullopt otherwise, after the deadline, and for a forced failover.
[[nodiscard]] std::optional<MonoTime> data_wait_deadline(const Shard& shard, const Periods& periods,
                                                         MonoTime now);

// Returns whether the replica has answered the INFO that began the current selection. A reply to an earlier
// request can arrive during the selection too, and show data that the replica no longer has.
[[nodiscard]] bool has_answered_selection(const Instance& replica);

// Returns the replica to promote, or null. A manually promoted replica comes first, then one that has already
// swapped roles with the primary. Other eligible replicas are ranked by lowest priority, has_better_data(), a
// working disk, and lowest run ID. If the only candidates lack the primary's data, the result is null until
// data_wait_deadline(). After that deadline, a replica without data is chosen if no running replica has data;
// otherwise a long-disconnected replica is chosen.
[[nodiscard]] std::shared_ptr<Instance> choose_replica(const Shard& shard, const Periods& periods,
                                                       MonoTime now);

}  // namespace skein::sentinel
