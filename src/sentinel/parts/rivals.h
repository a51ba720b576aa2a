// A promotion by hand that came while the primary was down: what Sentinels make of it when that one is back.
//
// Where the replica has all that the primary has, one Sentinel is elected as for a failover; it has the
// primary's writers wait, compares both once more, and makes the primary a replica. Where both have been
// written to, nobody is made a replica until a person decides.
#pragma once

#include <string_view>

#include <skein/resp/reply.h>
#include <skein/sentinel/info_report.h>

#include "failovers.h"
#include "links.h"
#include "state.h"

namespace skein::sentinel {

class Rivals {
 public:
  Rivals(State& state, Links& links, Failovers& failovers)
      : state_(state), links_(links), failovers_(failovers) {}

  // With each tick.
  void judge(Shard& shard);
  // Whether an election was begun.
  bool begin_if_needed(Shard& shard);
  void go_on(Shard& shard);

  // Before `server` has taken over what the report says.
  void note(Instance& server, const InfoReport& report);
  // After that.
  void on_info(Instance& server);
  // The primary's answer to CLIENT PAUSE.
  void on_paused(Instance& primary, const Reply& reply);
  // The primary or the promoted replica has answered after that pause.
  void on_compared(Instance& server);

 private:
  void judge(Instance& replica);
  [[nodiscard]] bool can_begin(const Shard& shard) const;
  void compare(Shard& shard);
  void give_up(Shard& shard, std::string_view why);

  State& state_;
  Links& links_;
  Failovers& failovers_;
};

}  // namespace skein::sentinel
