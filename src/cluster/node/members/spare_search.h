// Finds a replica for a primary that is shutting down with the only copy of its data.
//
// The primary asks the nodes without slots, one at a time, to replicate it. Only a spare, which is an empty
// node that joined through its seeds, agrees (forming.h). The full sync and the handover that follow are the
// ordinary ones. If the shard has lost its replicas, the search continues until a replacement starts, unless
// the whole cluster is being stopped.
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "state/member_part.h"

namespace skein::member {

class Heartbeats;

class SpareSearch final : public Part {
 public:
  struct Uses {
    Heartbeats& heartbeats;
  };
  SpareSearch(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void start(Now now, bool relies_on_rdb);
  void stop() { search_.reset(); }
  void on_tick(Now now);
  // Notes queries from nodes that are joining the cluster, and handles an empty node's reply to the request
  // to replicate this primary. Called for heartbeats from both cluster members and unknown peers.
  void on_heartbeat(const Arrival& arrival);

  // Returns whether a replica may connect soon. That is so if a node is joining, an empty node may agree to
  // replicate, an existing replica is reachable on the bus, or a stopped replica is expected to be replaced.
  // May be called before `start`.
  [[nodiscard]] bool expects_replica(MonoTime now, bool relies_on_rdb) const;
  // Returns whether this primary is searching for a replica, and must wait for a stopped replica or its
  // replacement to start.
  [[nodiscard]] bool awaits_replacement(MonoTime now) const {
    return search_ && expects_replacement(now, search_->relies_on_rdb);
  }

 private:
  struct Search {
    MonoTime begun;
    MonoTime deadline;
    bool relies_on_rdb = false;
    NodeId asked{};
    bool has_agreed = false;  // The node in `asked` has agreed to become a replica.
    std::set<NodeId> declined{};
  };
  [[nodiscard]] std::vector<NodeIndex> shard_peers() const;
  [[nodiscard]] bool expects_replacement(MonoTime now, bool relies_on_rdb) const;
  [[nodiscard]] bool is_cluster_stopping(MonoTime now) const;
  [[nodiscard]] NodeIndex choose_node_to_ask(MonoTime now) const;

  const Uses uses_;
  std::optional<Search> search_;
  NodeId joiner_;  // The last node outside the cluster that queried this node as its seed.
  MonoTime joiner_expected_until_{};
};

}  // namespace skein::member
