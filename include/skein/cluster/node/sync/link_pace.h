// Measures how one replica gets on with its primary's stream: how long it has shown no progress, the usual
// round trip of its link, and how much extra time the writes that it lacks may need. CommitTracker keeps one
// for each replica. src/cluster/node/sync/README.md gives the rules. This code does no I/O.
#pragma once

#include <optional>

#include <skein/base/time.h>
#include <skein/cluster/node/sync/commit.h>

namespace skein::insync {

// A member that makes no progress for this long is removed. The reply then leaves before a client with a
// timeout of 1 s sends its write again.
inline constexpr milliseconds kStallLimit{400};

class LinkPace {
 public:
  // Takes the latest acknowledgement of the replica's link, which may be the same as in the last call.
  void on_report(const ReplicaAck& link);
  // Follows the stream, which has grown from `previous_end` to `end` since the last call.
  void update(std::optional<ReplOffset> acknowledged, ReplOffset previous_end, ReplOffset end, MonoTime now);
  // Adds time in which the primary was listening. `end` is the end of its stream.
  void on_time_passed(nanoseconds time, ReplOffset end);

  // The lag is measured on one offset at a time, the goal. This starts the wait for the next one.
  void on_new_goal(ReplOffset acknowledged, ReplOffset goal);
  // Reports writes that took the primary `time` to execute. They began when the goal had been awaited for
  // `waited`.
  void on_executed(nanoseconds time, nanoseconds waited, bool is_after_goal);

  // Returns false for a replica of release 0.4.0 or earlier, and for one that has not been heard yet.
  [[nodiscard]] bool reports_progress() const { return last_.received.has_value(); }
  // Returns for how long the replica has lacked a write without making progress, less the time that its link
  // and its current write may need. The result can be negative.
  [[nodiscard]] nanoseconds stalled_for(ReplOffset end) const;
  // Returns how much longer than the lag limit the replica may take to reach its goal.
  [[nodiscard]] nanoseconds extra_lag(ReplOffset end) const;
  // Returns how much of `lag`, the wait for the current goal, the load does not explain. Under a heavy load,
  // writes queue up at the slowest replica even if it is healthy, so only its longest pause counts then.
  [[nodiscard]] nanoseconds own_delay(nanoseconds lag) const;
  [[nodiscard]] nanoseconds round_trip() const { return round_trip_.value_or(nanoseconds{0}); }

 private:
  // A write whose acknowledgement is being timed.
  struct Sample {
    ReplOffset offset;
    MonoTime sent;
    bool is_unloaded = false;  // It is small, and no other write was ahead of it.
  };

  void add_round_trip(nanoseconds time, bool is_unloaded);

  ReplicaAck last_;
  bool lacks_writes_ = false;
  nanoseconds quiet_{0};
  std::optional<Sample> sample_;
  std::optional<nanoseconds> round_trip_;
  std::optional<ReplOffset> goal_from_;  // The acknowledged offset when the wait for the goal began.
  std::int64_t goal_bytes_ = 0;          // The distance from there to the goal.
  nanoseconds longest_pause_{
      0};  // The longest time without progress since then, less the time for the writes.
  // The primary's execution time of the writes that the replica may apply before it acknowledges the goal,
  // and of all writes after the goal.
  nanoseconds work_{0};
  nanoseconds later_work_{0};
};

}  // namespace skein::insync
