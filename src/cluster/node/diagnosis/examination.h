// The member lays itself open to CLUSTER DOCTOR, and watches by it whether its bus port is reached.
#pragma once

#include <skein/cluster/node/diagnosis/doctor.h>
#include <skein/cluster/node/diagnosis/doctor_report.h>

#include "state/member_part.h"
#include "state/node_quorum.h"

namespace skein::member {

class GuardState;
class Datasets;
class Decisions;
class Forming;
class RemovalCheck;
class ReplicaExchange;
class RestartGuard;
class SyncReport;

class Examination final : public Part {
 public:
  struct Uses {
    RestartGuard& guard;
    const GuardState& guard_state;
    Decisions& decisions;
    const Forming& forming;
    const SyncReport& sync_report;
    const RemovalCheck& removal_check;
    const NodeQuorum& quorum;
    const ReplicaExchange& exchange;
    const Datasets& datasets;
  };
  Examination(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  [[nodiscard]] std::vector<Diagnosis> findings(MonoTime now) const;
  [[nodiscard]] Viewpoint viewpoint(MonoTime now) const;
  void watch_ports(Now now);  // port_watch.cc, each tick
  // Logs why a restarted primary still refuses clients. Call it each tick.
  void log_recovery(Now now);

 private:
  struct ClosedPort {
    NodeId id;
    bool is_told;
  };
  // These three are in waits.cc.
  [[nodiscard]] std::string name_of(const NodeId& node) const;
  [[nodiscard]] WaitText describe_recovery() const;
  [[nodiscard]] std::string advise_exchange() const;
  [[nodiscard]] LinkFacts link_facts(NodeIndex index) const;
  template <typename Look>
  auto look_at_self(MonoTime now, Look&& look) const;
  [[nodiscard]] std::vector<Diagnosis> find_closed_ports(MonoTime now) const;

  const Uses uses_;
  std::vector<ClosedPort> closed_ports_;  // as found at the last look
};

}  // namespace skein::member
