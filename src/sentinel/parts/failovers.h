// The failover state machine, whose states are listed in src/sentinel/README.md. A failover can abort
// only until the promotion is confirmed. After that, the other servers are always reconfigured to replicate
// from the new primary, however long that takes.
#pragma once

#include "elections.h"
#include "links.h"
#include "members.h"
#include "roles.h"
#include "state.h"

namespace skein::sentinel {

class Failovers {
 public:
  Failovers(State& state, Links& links, Roles& roles, Members& members, Elections& elections)
      : state_(state), links_(links), roles_(roles), members_(members), elections_(elections) {}

  // Starts a failover if the primary is in ODOWN and the retry delay has passed. Returns whether it did.
  bool begin_if_needed(Shard& shard);
  // Starts a failover. A forced one (SENTINEL FAILOVER) needs no votes.
  void begin(Shard& shard, bool is_forced);
  void advance(Shard& shard);
  // Called when this Sentinel enters TILT. Aborts an automatic failover that has not sent SLAVEOF NO ONE yet.
  // The Sentinels that voted for this one do not wait until TILT ends, so they may elect another leader,
  // which may promote a different replica.
  void on_tilt(Shard& shard);
  static void on_tilt_end(const Shard& shard);
  // Called when the FAILOVER command that was sent to the primary is rejected or times out.
  void on_not_handed_over(Shard& shard, std::string_view why);
  // Called when the selected replica reports the primary role.
  void on_promoted(Instance& replica);
  // Emits +switch-master and starts monitoring the promoted replica as the primary.
  void end(Shard& shard);

  // Makes `server` a replica of `primary`, or promotes it if `primary` is null.
  void send_role(Instance& server, const Address* primary);
  void run_reconfig_script(const Shard& shard, std::string_view role, const Address& from, const Address& to);

  void cancel(Shard& shard, std::string_view event);

 private:
  [[nodiscard]] bool is_stop_due() const;
  void log_retry_delay(Shard& shard);
  void log_data_wait(Shard& shard);
  void enter(Shard& shard, FailoverStep step);
  void wait_for_votes(Shard& shard);
  void start_selection(Shard& shard);
  void choose(Shard& shard);
  void promote(Shard& shard);
  void ask_to_hand_over(Shard& shard);
  void wait_for_promotion(Shard& shard);
  void reconfigure_replicas(Shard& shard);
  void end_if_done(Shard& shard);

  State& state_;
  Links& links_;
  Roles& roles_;
  Members& members_;
  Elections& elections_;
};

}  // namespace skein::sentinel
