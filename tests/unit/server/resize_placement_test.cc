// Where --resize puts replicas.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "resize/next_step.h"

namespace skein::resize {
namespace {

// Each letter is the zone or host of a node. The first `members` nodes form one shard, and the others are
// empty.
std::vector<ListedNode> nodes_in(const std::string& letters, bool are_zones, std::size_t members) {
  std::vector<ListedNode> nodes(letters.size());
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    nodes[i].name = letters.substr(i, 1);
    nodes[i].self.shard.node_id = std::to_string(i);
    nodes[i].self.primary = i > 0 && i < members ? "0" : "-";
    nodes[i].location = are_zones ? Location{nodes[i].id(), nodes[i].name} : Location{nodes[i].name};
  }
  for (Slot slot{0}; slot.value < kSlotCount; ++slot.value) nodes.at(0).self.shard.slots.set(slot);
  return nodes;
}

// Applies the steps before the rebalance, and returns the lowest number of different letters in a shard.
std::size_t spread_after_resize(std::vector<ListedNode> nodes, std::size_t shards) {
  for (std::size_t steps = 0; steps < 2 * nodes.size(); ++steps) {
    for (ListedNode& node : nodes) {
      node.view.clear();
      for (const ListedNode& other : nodes) node.view.push_back(other.self);
    }
    const auto [node, command] = choose_step(nodes, shards).requests.at(0);
    if (command[1] == "REBALANCE") break;
    nodes[std::stoul(node->id())].self.primary = command[1] == "REPLICATE" ? command[2] : "-";
  }
  std::map<std::string, std::set<std::string>> letters;
  for (const ListedNode& node : nodes)
    letters[node.is_replica() ? node.self.primary : node.id()].insert(node.name);
  EXPECT_EQ(letters.size(), shards);
  std::size_t lowest = nodes.size();
  for (const auto& shard : letters) lowest = std::min(lowest, shard.second.size());
  return lowest;
}

void expect_spread_in_any_order(std::string letters, std::size_t members, std::size_t shards,
                                std::size_t spread) {
  do {
    for (const bool are_zones : {false, true}) {
      ASSERT_EQ(spread_after_resize(nodes_in(letters, are_zones, members), shards), spread)
          << letters << (are_zones ? " as zones" : " as hosts");
    }
  } while (std::ranges::next_permutation(letters).found);
}

TEST(ResizePlacement, NewShardsSpanHostsAndZones) {
  for (const char* letters : {"aaabbb", "aabbcc", "aaabbc"}) expect_spread_in_any_order(letters, 1, 3, 2);
}

TEST(ResizePlacement, ThreeCopiesSpanThreeHostsOrZones) { expect_spread_in_any_order("aabbcc", 1, 2, 3); }

TEST(ResizePlacement, AShardThatGivesUpReplicasStaysSpread) {
  expect_spread_in_any_order("aabb", 4, 2, 2);
  expect_spread_in_any_order("aaabbb", 6, 3, 2);
}

}  // namespace
}  // namespace skein::resize
