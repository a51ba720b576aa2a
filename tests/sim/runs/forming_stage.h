// Nodes that are to form a cluster by themselves, and the rule that they do so by one plan.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "sim.h"

namespace skein::sim {

// Nobody is elected in these runs and no slot is moved, so a second node that calls a slot its own, or one
// that calls other slots its own than before, has them from a second plan.
class OnePlan {
 public:
  explicit OnePlan(Sim& sim) : sim_(sim) { look(); }
  [[nodiscard]] std::size_t primaries() const { return claims_.size(); }

 private:
  void look();

  Sim& sim_;
  std::map<HostId, std::pair<int, int>> claims_;
};

// The first `seeds` of its nodes are named as seeds. None is started.
void set_up_seeds(Sim& sim, ClusterShape shape, std::uint32_t seeds);
void start_all(Sim& sim);
// CLUSTER BOOTSTRAP COMMIT MAJORITY
void order_majority(Host& host);

// The planner takes its place and is cut off before anybody has heard of that; an operator has the rest go
// on.
inline constexpr std::uint64_t kRunsWithoutPlanner = 5;
[[nodiscard]] bool plans_twice_without_the_planner(std::uint64_t seed);

// What a joining node reports while a replica is paused, and what it has become in the end.
struct SpareRun {
  std::string wait;
  std::string doctor;
  std::string wait_at_end;
  bool is_replica = false;
};
// A seventh node joins while host 5, a replica, is paused. If it `resumes`, it does so within the node
// timeout.
[[nodiscard]] SpareRun join_while_replica_is_paused(bool resumes);

}  // namespace skein::sim
