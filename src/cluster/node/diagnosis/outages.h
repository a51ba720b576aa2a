// Finds the shards that are down or have lost their quorum, for DOCTOR, INFO and the dashboard. No protocol
// acts on the result.
//
// Only a shard's own nodes know why it refuses clients while it answers on the bus. They therefore put the
// finding that explains it in their heartbeats, and every node quotes that finding. A fault that only one
// node can see, such as a full disk, is passed on in the same way.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <skein/cluster/node/diagnosis/doctor_report.h>

#include "diagnosis/sync_report.h"
#include "links/heartbeats.h"
#include "state/node_quorum.h"

namespace skein::member {

class Outages final : public Part {
 public:
  struct Uses {
    Heartbeats& heartbeats;
    const Proposals& proposals;
    const ShardRecords& records;
    const SyncReport& sync_report;
    const NodeQuorum& quorum;
  };
  // Returns this node's DOCTOR findings. It is called only during an outage, because it is expensive.
  using Examine = std::function<std::vector<Diagnosis>()>;

  Outages(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void on_tick(const Examine& examine, Now now);
  void set_own_fault(const Diagnosis* fault);

  // A problem is included once it has lasted longer than a routine failover, and only until it ends.
  [[nodiscard]] ShardOutages shards(MonoTime now) const;
  [[nodiscard]] std::vector<Diagnosis> findings(MonoTime now) const;

 private:
  // How many consecutive checks have found each problem. Unlike a start time, a count does not grow while
  // this node is stalled.
  struct Streaks {
    int absent = 0;
    int without_quorum = 0;
  };

  [[nodiscard]] bool lacks_quorum(const NodeId& owner) const;
  [[nodiscard]] bool is_blocked(MonoTime now) const;
  [[nodiscard]] std::string find_own_cause(const Examine& examine, MonoTime now) const;
  [[nodiscard]] Diagnosis describe_down(NodeIndex owner, MonoTime now) const;
  [[nodiscard]] std::vector<Diagnosis> quote_faults() const;
  void check_owners(Now now);
  void publish(const std::string& report, Now now);
  void ping(NodeIndex index, Now now);

  const Uses uses_;
  std::map<NodeId, Streaks> streaks_;  // By the ID of the slots' owner. Healthy shards have no entry.
  int blocked_streak_ = 0;
  std::vector<NodeId> unaware_;  // The nodes to ping, because a fault of this node has begun or ended.
};

}  // namespace skein::member
