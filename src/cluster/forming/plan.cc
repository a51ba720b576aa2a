#include <skein/cluster/forming/plan.h>

#include <algorithm>
#include <map>
#include <tuple>

#include <fmt/format.h>

#include <skein/cluster/topology/placement_rule.h>
#include <skein/cluster/topology/slot_ranges.h>

namespace skein::forming {

namespace {

// With fewer than three primaries, losing one leaves no majority for a failover.
constexpr std::size_t kMinShards = 3;

// Orders the nodes round-robin by host or zone: the first node of each, then the second of each, and so on.
void interleave(std::vector<PlanNode>& nodes, const LocationsById& locations, std::string Location::*domain) {
  std::map<std::string, std::size_t> dealt;
  std::multimap<std::size_t, PlanNode> by_turn;
  for (PlanNode& node : nodes) {
    const std::size_t turn = dealt[locations.at(node.id).*domain]++;
    by_turn.emplace(turn, std::move(node));
  }
  nodes.clear();
  for (auto& [turn, node] : by_turn) nodes.push_back(std::move(node));
}

// Swaps replicas between shards while that lowers the cost of all pairs of copies, so the loop terminates.
void separate_copies(Plan& plan, const LocationsById& locations) {
  std::vector<PlanNode>& nodes = plan.nodes;
  std::vector<Location> where;
  where.reserve(nodes.size());
  for (const PlanNode& node : nodes) where.push_back(locations.at(node.id));
  // A shared host outweighs any number of shared zones, and a primary any number of replicas.
  const auto pair_cost = [&](std::size_t replica, std::size_t other) -> std::int64_t {
    constexpr std::int64_t kHostCost = std::int64_t{1} << 32;
    const int risk = placement::risk_of_pair(where[replica], where[other]);
    if (replica == other || risk == 0) return 0;
    return (risk == placement::kOneHost ? kHostCost : 1) *
           (other < plan.shards ? std::int64_t{kMostSeeds} : 1);
  };
  // cost[r][s] is the cost of the pairs that replica r forms, or would form, in shard s.
  std::vector cost(nodes.size(), std::vector<std::int64_t>(plan.shards));
  const auto count = [&](std::size_t node, int sign) {
    for (std::size_t replica = plan.shards; replica < nodes.size(); ++replica)
      cost[replica][nodes[node].shard] += sign * pair_cost(replica, node);
  };
  const auto gain = [&](std::size_t replica, std::size_t replaced) {
    return cost[replica][nodes[replica].shard] - cost[replica][nodes[replaced].shard] +
           pair_cost(replica, replaced);
  };
  for (std::size_t node = 0; node < nodes.size(); ++node) count(node, 1);
  for (bool has_swapped = true; std::exchange(has_swapped, false);) {
    for (std::size_t a = plan.shards; a < nodes.size(); ++a) {
      for (std::size_t b = a + 1; b < nodes.size(); ++b) {
        if (nodes[a].shard == nodes[b].shard || gain(a, b) + gain(b, a) <= 0) continue;
        for (const std::size_t node : {a, b}) count(node, -1);
        std::swap(nodes[a].shard, nodes[b].shard);
        for (const std::size_t node : {a, b}) count(node, 1);
        has_swapped = true;
      }
    }
  }
}

// Gives each short run of empty slots to the shard that has keys on both sides of the run. Such a run was
// almost certainly part of one range in the cluster that wrote the RDB file, and giving it to another shard
// would split the slot map into thousands of ranges.
void close_small_gaps(Plan& plan) {
  constexpr std::size_t kLongestGap = 64;
  SlotBitmap used;
  for (const SlotBitmap& slots : plan.slots) used = used | slots;
  std::size_t unused = kSlotCount - used.count();
  const auto reserved = static_cast<std::size_t>(std::ranges::count_if(plan.slots, &SlotBitmap::empty));
  std::optional<Slot> previous;
  used.for_each([&](Slot slot) {
    const Slot before = std::exchange(previous, slot).value_or(slot);
    const auto gap = static_cast<std::size_t>(std::max(slot.value - before.value - 1, 0));
    SlotBitmap& own =
        *std::ranges::find_if(plan.slots, [&](const SlotBitmap& slots) { return slots.has(slot); });
    if (gap > kLongestGap || !own.has(before) || unused < reserved + gap) return;
    for (Slot empty = before; empty < slot; ++empty.value) own.set(empty);
    unused -= gap;
  });
}

// Adds the unused slots to the shards' `slots`, so that the shards are as even and compact as possible. If
// the nodes loaded the RDB files of a cluster with equal slot ranges, this reproduces those ranges.
void assign_unused_slots(Plan& plan) {
  close_small_gaps(plan);
  SlotBitmap used;
  std::vector<std::size_t> extra(plan.shards);
  std::vector<std::ptrdiff_t> surplus;  // How many slots each shard has beyond an equal share.
  for (std::size_t shard = 0; shard < plan.shards; ++shard) {
    used = used | plan.slots[shard];
    extra[shard] = plan.slots[shard].empty() ? 1 : 0;
    const auto [first, last] = plan.slots_of(shard);
    surplus.push_back(static_cast<std::ptrdiff_t>(plan.slots[shard].count() + extra[shard]) -
                      (last.value - first.value + 1));
  }
  for (std::size_t given = used.count() + static_cast<std::size_t>(std::ranges::count(extra, 1));
       given < kSlotCount; ++given) {
    const auto smallest = std::ranges::min_element(surplus);
    ++*smallest;
    ++extra[static_cast<std::size_t>(smallest - surplus.begin())];
  }
  std::size_t shard = 0;
  for (Slot slot{0}; slot.value < kSlotCount; ++slot.value) {
    if (used.has(slot)) continue;
    while (extra[shard] == 0) ++shard;
    --extra[shard];
    plan.slots[shard].set(slot);
  }
}

bool is_up(const Node& node) { return !node.flags.has_any(NodeFlag::kFail | NodeFlag::kNoAddress); }

}  // namespace

std::size_t ClusterSpec::shards_for(std::size_t nodes) const {
  if (shards != 0) return shards;
  return std::max(std::min(replicas_vote ? 1 : kMinShards, nodes), nodes / (1 + replicas));
}

std::optional<std::size_t> Plan::index_of(const NodeId& id) const {
  const auto found = std::ranges::find(nodes, id, &PlanNode::id);
  if (found == nodes.end()) return std::nullopt;
  return static_cast<std::size_t>(found - nodes.begin());
}

// Rounds like redis-cli, so that three shards get the familiar slot ranges.
std::pair<Slot, Slot> Plan::slots_of(std::size_t shard) const {
  const auto edge = [&](std::size_t number) { return (number * kSlotCount + shards / 2) / shards; };
  return {Slot{static_cast<std::uint16_t>(edge(shard))},
          Slot{static_cast<std::uint16_t>(edge(shard + 1) - 1)}};
}

SlotBitmap Plan::slots_for(const NodeId& id) const {
  const std::size_t shard = index_of(id).value_or(shards);
  if (shard >= shards) return {};
  if (!slots.empty()) return slots[shard];
  SlotBitmap range;
  for (auto [slot, last] = slots_of(shard); slot <= last; ++slot.value) range.set(slot);
  return range;
}

std::string Plan::describe(bool is_group) const {
  std::string text;
  for (std::size_t shard = 0; shard < shards; ++shard) {
    const PlanNode& primary = nodes[shard];
    text += fmt::format("{} is the primary{}\n", primary.address.text(),
                        is_group ? "" : " of slots " + format_slot_ranges(slots_for(primary.id)));
    for (const PlanNode& replica : std::span(nodes).first(nodes.size() - witnesses).subspan(shards)) {
      if (replica.shard != shard) continue;
      text += fmt::format("  {} is its replica{}\n", replica.address.text(),
                          replica.address.host == primary.address.host ? ", on the same host" : "");
    }
  }
  for (const PlanNode& witness : std::span(nodes).last(witnesses))
    text += witness.address.text() + " is a witness\n";
  return text;
}

Plan choose_plan(std::vector<PlanNode> nodes, std::size_t shards, Epoch first_epoch,
                 const std::map<NodeId, SlotBitmap>& key_slots, const LocationsById& locations) {
  SKEIN_ASSERT(shards > 0 && shards <= nodes.size() && key_slots.size() <= shards);
  LocationsById all = locations;
  for (const PlanNode& node : nodes) all.try_emplace(node.id, Location{node.address.host});
  std::ranges::sort(nodes, [](const PlanNode& a, const PlanNode& b) { return a.address < b.address; });
  interleave(nodes, all, &Location::host);
  interleave(nodes, all, &Location::zone);
  Plan plan{std::move(nodes), shards, first_epoch};
  if (!key_slots.empty()) {
    std::ranges::stable_sort(plan.nodes, {}, [&](const PlanNode& node) {
      return key_slots.contains(node.id) ? first_slot(key_slots.at(node.id)).value : kSlotCount;
    });
    plan.slots.resize(shards);
    for (std::size_t i = 0; i < key_slots.size(); ++i) plan.slots[i] = key_slots.at(plan.nodes[i].id);
    assign_unused_slots(plan);
  }
  for (std::size_t i = 0; i < plan.nodes.size(); ++i) plan.nodes[i].shard = i % shards;
  separate_copies(plan, all);
  return plan;
}

NodeIndex choose_primary_in_need(const Topology& topology, std::size_t replicas,
                                 std::span<const Location> locations) {
  const Node& self = topology.self();
  const auto location_of = [&](NodeIndex index) {
    return locations.empty() ? Location{topology.node(index).address.ip} : locations[index.value];
  };
  const Location own = location_of(kSelf);
  struct Shard {
    std::size_t replicas = 0;
    std::vector<NodeIndex> copies;
  };
  std::map<NodeIndex, Shard> shards;
  topology.for_each_node([&](NodeIndex index, const Node& node) {
    if (!is_up(node) || (node.is_primary() ? !node.is_voter() : node.primary.is_none())) return;
    Shard& shard = shards[node.is_primary() ? index : node.primary];
    shard.replicas += node.is_primary() ? 0 : 1;
    shard.copies.push_back(index);
  });
  if (self.is_replica() && shards[self.primary].replicas <= replicas) return kNoNode;

  // Nodes that join simultaneously cannot see each other's choice. To spread out, each prefers the next host
  // after its own, and uses its own port number to pick a primary there. If all hosts use the same ports, no
  // two nodes pick the same primary.
  using Rank = std::tuple<std::size_t, int, bool, std::string>;
  std::map<Rank, std::map<std::uint16_t, NodeIndex>> in_need;
  for (const auto& [index, shard] : shards) {
    const Node& primary = topology.node(index);
    if (!primary.is_voter() || !is_up(primary) || primary.is_suspected() || shard.replicas >= replicas)
      continue;
    const std::string& host = primary.address.ip;
    in_need[{shard.replicas, placement::overlap(own, shard.copies, location_of), host <= self.address.ip,
             host}][primary.address.port] = index;
  }
  if (in_need.empty()) return kNoNode;
  const auto& by_port = in_need.begin()->second;
  return std::next(by_port.begin(), static_cast<std::ptrdiff_t>(self.address.port % by_port.size()))->second;
}

}  // namespace skein::forming
