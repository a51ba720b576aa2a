// The events of everyday operation, applied at random to a cluster on three hosts. A host is a zone here,
// because the simulator's Host is a single node.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "rules/availability_rule.h"

namespace skein::sim {

class OrdinaryEvents {
 public:
  OrdinaryEvents(Sim& sim, const Cluster& cluster, AvailabilityRule& rule, std::uint64_t seed);

  // Runs the simulation through one event. Lost nodes, a partition and slow loads can remain afterwards.
  void run_one();
  // Starts the lost nodes and ends the partition.
  void bring_back();
  // Does what an operator does about a node with a blank disk: forgets its old ID and adds it as a replica.
  void replace_blank_node();

 private:
  enum class Stop { kClean, kCrash, kPowerCut };
  using Group = std::vector<Host*>;

  [[nodiscard]] Shard any_shard();
  [[nodiscard]] Group any_node();
  [[nodiscard]] Group any_zone();
  [[nodiscard]] Group all_nodes() const;
  [[nodiscard]] Group any_group();
  [[nodiscard]] Stop any_stop();

  void stop(const Group& group, Stop how);
  void start(const Group& group, nanoseconds within);
  void restart(const Group& group);
  void lose(const Group& group);
  void blank_disk(Host& host);
  void isolate(const Group& zone);
  void flap(const Group& zone);
  void run_slow_command(Host& host);

  Sim& sim_;
  const Cluster& cluster_;
  AvailabilityRule& rule_;
  Persistence persistence_;
  Random random_;
  std::set<const Host*> lost_;
  bool is_partitioned_ = false;
  const Host* blanked_ = nullptr;  // The node as it was before its disk was replaced. A run has at most one.
  std::map<const Host*, Dataset> older_files_;
};

}  // namespace skein::sim
