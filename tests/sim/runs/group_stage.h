// A replica group, or the standalone servers that become one, with writers and the rules of
// src/cluster/forming/README.md#replica-groups.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "runs/clients.h"
#include "sim.h"

namespace skein::sim {

class GroupStage {
 public:
  struct Shape {
    std::uint32_t data_nodes = 3;
    std::uint32_t witnesses = 0;  // They are the last hosts.
    milliseconds node_timeout{2000};
  };
  GroupStage(std::uint64_t seed, Shape shape);

  [[nodiscard]] Host& host(std::uint32_t index) { return sim.host({index}); }
  [[nodiscard]] Host& primary();
  void set_seeds();
  // Starts host 0 as a standalone primary with keys and writers, and the other data nodes as its replicas.
  void start_standalone();
  void start_writers();

  // These send a command, and poll it in the background as the server does.
  void bootstrap(Host& receiver);
  void dissolve(Host& receiver);
  // These repeat the command until it has had its effect on all nodes.
  void adopt();
  void dissolve_all();
  // Sends SENTINEL FAILOVER, and returns whether it was accepted.
  static bool request_failover(Host& receiver);
  // Promotes a standalone replica as a Sentinel would, unless it refuses. Writes may then be lost.
  bool promote(Host& replica);
  // Points the other standalone servers at the replica that was promoted.
  void follow_promoted();
  // Restarts a host without its data. The writes since the first keys may then be lost.
  void restart_empty(Host& victim);

  // Runs until the host's state is `state`, in steps that are shorter than a packet's delay.
  void await_state(Host& awaited, GroupState state);
  void await_saved(Host& awaited);
  void await_group();
  void require(bool condition, const std::string& otherwise);
  // Stops the writers, and checks that the group has every write and its replicas match the primary.
  void check_data();
  [[nodiscard]] std::uint64_t full_syncs() { return sim.journal().tally().count(EventKind::kFullCopy); }

  Sim sim;
  Clients clients;

 private:
  void poll(Host& receiver, const std::function<bool(ClusterNode&, Now)>& is_done);
  [[nodiscard]] bool all_are(GroupState state) const;
  void check_one_primary();

  std::vector<ServerAddress> seeds_;
  Host* promoted_ = nullptr;
  bool may_lose_writes_ = false;
};

}  // namespace skein::sim
