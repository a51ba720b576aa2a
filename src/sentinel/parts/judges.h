// Judges which instances are down: to us (SDOWN), and to a quorum of Sentinels (ODOWN), whom we ask.
#pragma once

#include <skein/resp/reply.h>

#include "links.h"
#include "state.h"

namespace skein::sentinel {

class Judges {
 public:
  Judges(State& state, Links& links) : state_(state), links_(links) {}

  void judge(Instance& instance);
  void judge_with_others(Shard& shard);
  // Asks the other Sentinels whether the primary is down: those that have not answered for a while, or all.
  void ask_others(Shard& shard, bool at_once);
  void on_word(Instance& sentinel, const Reply& reply);
  // Whether they lead a failover, while one that was tried before stands in the way of the next.
  void ask_for_leaders(Shard& shard);
  void on_facts(Instance& sentinel, const Reply& reply);

  // A primary that ends is down from its goodbye on, and asks one Sentinel for the failover. The others begin
  // none of their own meanwhile: its end may still be called off.
  void on_goodbye(std::string_view run_id);
  void on_stay(std::string_view run_id);
  void on_pong(Instance& instance) const;
  [[nodiscard]] bool leaves_it_to_primary(const Shard& shard) const;

 private:
  [[nodiscard]] bool is_silent(const Instance& instance) const;
  [[nodiscard]] bool seems_down(const Instance& instance) const;

  State& state_;
  Links& links_;
};

}  // namespace skein::sentinel
