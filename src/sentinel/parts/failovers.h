// From a primary that is down to another one in its place, step by step.
//
// docs/internals/sentinel.md has the steps drawn. Up to kWaitPromotion a failover can be given up; after that
// the replica is a primary, and the rest follows it however long that takes.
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

  // Whether one was begun: a quorum says the primary is down, and the last attempt is long enough ago.
  bool begin_if_needed(Shard& shard);
  // An operator's wish needs no votes.
  void begin(Shard& shard, bool is_forced);
  void go_on(Shard& shard);
  // Aborts an automatic failover that has not sent its promotion yet. TILT lasts longer than the voters wait,
  // so another leader may have promoted another replica by the time it ends.
  void on_tilt(Shard& shard);
  // The primary that was asked to hand over does not.
  void on_not_handed_over(Shard& shard, std::string_view why);
  // The chosen replica says that it is a primary.
  void on_promoted(Instance& replica);
  // The promoted replica takes the primary's place here, too.
  void end(Shard& shard);

  // REPLICAOF with what goes with it; without an address the server becomes a primary.
  void send_role(Instance& server, const Address* primary);
  void call_clients_script(const Shard& shard, std::string_view role, const Address& from, const Address& to);

  void give_up(Shard& shard, std::string_view event);

 private:
  void tell_to_wait(Shard& shard);
  void tell_of_lack(Shard& shard);
  void enter(Shard& shard, FailoverStep step);
  void wait_for_votes(Shard& shard);
  void start_selection(Shard& shard);
  void choose(Shard& shard);
  void promote(Shard& shard);
  void ask_to_hand_over(Shard& shard);
  void wait_for_promotion(Shard& shard);
  void lead_replicas(Shard& shard);
  void end_if_done(Shard& shard);

  State& state_;
  Links& links_;
  Roles& roles_;
  Members& members_;
  Elections& elections_;
};

}  // namespace skein::sentinel
