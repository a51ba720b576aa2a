// Handles INFO replies: discovers replicas, detects restarts and lost data, corrects servers with the wrong
// role or primary, and tracks the reconfiguration of replicas during a failover.
#pragma once

#include <skein/sentinel/info_report.h>

#include "aliases.h"
#include "conflict_resolver.h"
#include "failovers.h"
#include "members.h"
#include "state.h"

namespace skein::sentinel {

class InfoHandler {
 public:
  InfoHandler(State& state, Members& members, Aliases& aliases, Failovers& failovers,
              ConflictResolver& resolver)
      : state_(state), members_(members), aliases_(aliases), failovers_(failovers), resolver_(resolver) {}

  void on_info(Instance& server, const std::string& text);

 private:
  // Checks whether the server at the replica's address still belongs to the shard, and records the result.
  // Returns false if the server is unrelated or cannot be checked yet, in which case `report` must be
  // ignored.
  bool update_membership(Instance& replica, const InfoReport& report);
  // Sets Membership::is_vacated for the replicas that the primary no longer lists, because the newly
  // discovered replica `newcomer` may be one of them at a new address.
  void mark_vacated_addresses(const Instance& newcomer);
  void note(Instance& server, const InfoReport& report);
  // Records the run ID, and returns whether it shows that the server has restarted.
  bool note_run_id(Instance& server, const std::string& run_id);
  void note_restart(Instance& primary);
  void note_sync(Instance& server, const InfoReport& report);
  void note_data(Instance& server, const InfoReport& report);
  void update_lost_data(Shard& shard);
  void note_unseen_restart(Shard& shard);
  void note_loss(Instance& primary);
  void note_role(Instance& server, Role role);
  void on_primary_role(Instance& replica);
  void fix_wrong_primary(Instance& replica);
  void track_reconfiguration(Instance& replica);
  [[nodiscard]] bool is_sane(const Instance& primary) const;
  [[nodiscard]] bool was_up_for(const Instance& replica, milliseconds time) const;

  State& state_;
  Members& members_;
  Aliases& aliases_;
  Failovers& failovers_;
  ConflictResolver& resolver_;
};

}  // namespace skein::sentinel
