// Resolves the conflict when a primary returns after an operator has manually promoted one of its replicas.
// If the replica has all of the primary's writes, the Sentinels elect a leader as for a failover. The leader
// pauses writes on the primary, compares both servers again, and demotes the primary. If their data has
// diverged, neither is demoted until the operator decides.
#pragma once

#include <string_view>

#include <skein/resp/reply.h>
#include <skein/sentinel/info_report.h>

#include "failovers.h"
#include "links.h"
#include "state.h"

namespace skein::sentinel {

class ConflictResolver {
 public:
  ConflictResolver(State& state, Links& links, Failovers& failovers)
      : state_(state), links_(links), failovers_(failovers) {}

  // Rechecks each replica for a manual promotion. Called on every tick.
  void update(Shard& shard);
  // Starts an election if the primary can be demoted safely. Returns whether it did.
  bool begin_if_needed(Shard& shard);
  void advance(Shard& shard);

  // Records the replication history from an INFO reply. Call it before the reply is applied to `server`.
  void note(Instance& server, const InfoReport& report);
  // Called after an INFO reply has been applied to `server`.
  void on_info(Instance& server);
  // Handles the primary's reply to CLIENT PAUSE.
  void on_paused(Instance& primary, const Reply& reply);
  // Called when the primary or the promoted replica replies to the INFO that was sent after CLIENT PAUSE.
  void on_compared(Instance& server);

 private:
  void update(Instance& replica);
  [[nodiscard]] bool can_begin(const Shard& shard) const;
  void compare(Shard& shard);
  void cancel(Shard& shard, std::string_view why);

  State& state_;
  Links& links_;
  Failovers& failovers_;
};

}  // namespace skein::sentinel
