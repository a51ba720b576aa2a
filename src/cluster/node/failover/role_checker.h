// Sends and answers role checks, in which a primary asks the other nodes whether a failover has replaced it.
#pragma once

#include <optional>

#include <skein/cluster/node/rules/role_check.h>

#include "state/member_part.h"

namespace skein::member {

class GuardState;
class Elections;
class Heartbeats;
class ManualFailoverState;

class RoleChecker final : public Part {
 public:
  struct Uses {
    const GuardState& guard_state;
    const Elections& elections;
    Heartbeats& heartbeats;
    const ManualFailoverState& mf_state;
  };
  RoleChecker(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Records the current replicas and voters. Called at startup, and each tick while the write lease is valid.
  void remember_electorate() { check_.remember_electorate(topology_); }
  // Starts or continues a role check. Call it repeatedly while this primary is unsure whether a failover has
  // replaced it. Returns true once the answers of the voters and replicas rule out both a finished and an
  // imminent election.
  [[nodiscard]] bool check_role(Now now);
  // Records that no failover can have replaced this primary.
  void note_unchallenged(MonoTime now) { edit<RoleCheckFacts>({}).unchallenged_at = now; }
  void stop() { check_.stop(); }
  void forget(NodeIndex index);  // Called before the node is removed from the topology.

  // If the PING is from a primary that asks whether it has been replaced, returns this node's answer.
  [[nodiscard]] std::optional<HeirAnswer> answer_to(const Arrival& arrival) const;
  void on_answer(const Arrival& arrival);  // Handles a PONG that answers one of this node's pings.

 private:
  const Uses uses_;
  RoleCheck check_;
};

}  // namespace skein::member
