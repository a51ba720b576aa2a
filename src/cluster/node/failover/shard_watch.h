// Exchanges with the other nodes what only their servers know: who rewrites its AOF, and who is fit to take
// over or to restart (src/replication/README.md#checking-successors). It also tells the server which nodes of
// its shard are absent.
#pragma once

#include <deque>

#include <skein/base/shard_peers.h>

#include "links/heartbeats.h"
#include "state/member_part.h"
#include "state/peer_reports.h"
#include "state/shard_records.h"
#include "state/sync_policy.h"

namespace skein::member {

class ShardWatch final : public Part {
 public:
  struct Uses {
    Heartbeats& heartbeats;
    const ShardRecords& records;
    const PeerReports& reports;
    const SyncPolicy& policy;
  };
  ShardWatch(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void on_tick(Now now);
  void on_heartbeat(const Arrival& arrival);
  // A replica that is not listed has no replication link.
  void set_replica_obstacles(std::span<const std::pair<NodeId, Obstacle>> connected);
  [[nodiscard]] ShardPeers peers() const;

 private:
  [[nodiscard]] bool is_peer(NodeIndex index) const;
  [[nodiscard]] bool is_absent(NodeIndex index) const;
  void set_own_fitness(const Fitness& fitness);

  const Uses uses_;
  bool was_rewriting_ = false;
  std::deque<NodeId> unaware_;  // The nodes to ping, because they have an outdated report.
};

}  // namespace skein::member
