// Failure detector: marks instances subjectively down (SDOWN), and marks a primary objectively down (ODOWN)
// when a quorum of Sentinels agrees.
#pragma once

#include <skein/resp/reply.h>

#include "links.h"
#include "state.h"

namespace skein::sentinel {

class DownDetector {
 public:
  DownDetector(State& state, Links& links) : state_(state), links_(links) {}

  void update(Instance& instance);
  void update_odown(Shard& shard);
  // Asks the other Sentinels whether the primary is down. Skips those that replied recently, unless `at_once`
  // is set.
  void ask_others(Shard& shard, bool at_once);
  void on_down_reply(Instance& sentinel, const Reply& reply);
  // If an earlier attempt is delaying the next failover, or a forced failover is about to start, asks the
  // other Sentinels whether they are leading a failover.
  void ask_for_leaders(Shard& shard);
  void on_master_reply(Instance& sentinel, const Reply& reply);

  // Marks a primary as down when it announces its shutdown. The primary asks one Sentinel for the failover.
  // The other Sentinels start no failover meanwhile, because the shutdown may still be aborted.
  void on_goodbye(std::string_view run_id);
  void on_stay(std::string_view run_id);
  void on_pong(Instance& instance) const;
  [[nodiscard]] bool awaits_handover(const Shard& shard) const;

 private:
  [[nodiscard]] bool is_silent(const Instance& instance) const;
  [[nodiscard]] bool seems_down(const Instance& instance) const;

  State& state_;
  Links& links_;
};

}  // namespace skein::sentinel
