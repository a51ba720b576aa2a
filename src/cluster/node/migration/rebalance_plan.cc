#include <skein/cluster/node/migration/rebalance_plan.h>

#include <algorithm>
#include <array>
#include <set>

#include <fmt/format.h>

#include <skein/cluster/forming/plan.h>
#include <skein/cluster/node/types/names.h>
#include <skein/cluster/topology/placement_rule.h>
#include <skein/cluster/topology/slot_ranges.h>

namespace skein {

namespace {

// A primary, with the number of slots that it has and should have.
struct SlotShare {
  NodeIndex node;
  std::size_t count = 0;
  std::size_t wanted = 0;
};

bool is_reachable_member(const Node& node) {
  return !node.is_flagged() && !node.in_handshake() && node.address.is_known();
}

std::optional<Error> find_rebalance_obstacle(const Topology& topology) {
  if (topology.assigned_slots() != kSlotCount)
    return Error("ERR Some slots have no owner. See CLUSTER DOCTOR");
  if (!topology.migrating().empty() || !topology.importing().empty())
    return Error("ERR Slots are being moved key by key. See redis-cli --cluster check");
  std::optional<Error> obstacle;
  topology.for_each_node([&](NodeIndex index, const Node& node) {
    if (index != kSelf && node.is_voter() && !is_reachable_member(node))
      obstacle = Error(fmt::format("ERR The primary {} is unreachable. See CLUSTER DOCTOR", name_node(node)));
  });
  return obstacle;
}

// Returns the slots of the primary `donor` in the order in which to move them away: short ranges first, and
// within a range from the highest slot down.
std::vector<Slot> order_for_giving(const Topology& topology, NodeIndex donor) {
  auto ranges = topology.slot_ranges_of(donor);
  std::ranges::stable_sort(ranges, {},
                           [](const auto& range) { return range.second.value - range.first.value; });
  std::vector<Slot> slots;
  for (const auto& [first, last] : ranges) {
    for (int slot = last.value; slot >= first.value; --slot)
      slots.push_back({static_cast<std::uint16_t>(slot)});
  }
  return slots;
}

std::vector<RebalancePlan::Move> match_shares(const Topology& topology, std::vector<SlotShare> shares) {
  std::vector<RebalancePlan::Move> moves;
  for (SlotShare& donor : shares) {
    if (donor.count <= donor.wanted) continue;
    const std::vector<Slot> slots = order_for_giving(topology, donor.node);
    auto next = slots.begin();
    for (SlotShare& receiver : shares) {
      RebalancePlan::Move move{topology.node(donor.node).id, topology.node(receiver.node).id, {}};
      for (; donor.count > donor.wanted && receiver.count < receiver.wanted; --donor.count, ++receiver.count)
        move.slots.set(*next++);
      if (!move.slots.empty()) moves.push_back(move);
    }
  }
  return moves;
}

// Groups the empty `nodes` into new shards. Adds their primaries to `shares`, and their replicas and any
// unused nodes to `plan`.
void pair_empty_nodes(const Topology& topology, std::vector<forming::PlanNode> nodes, std::size_t replicas,
                      std::span<const Location> hosts, RebalancePlan& plan, std::vector<SlotShare>& shares) {
  const std::size_t shards = nodes.size() / (1 + replicas);
  std::ranges::sort(nodes, [](const auto& a, const auto& b) { return a.address < b.address; });
  forming::LocationsById hosts_by_id;
  for (const forming::PlanNode& node : nodes) {
    if (!hosts.empty()) hosts_by_id[node.id] = hosts[topology.find(node.id).value];
  }
  // If some nodes must stay unused, take them from the most crowded zones and hosts, so that the new shards
  // can span the others.
  const auto location_of = [&](const forming::PlanNode& node) -> const Location& {
    return hosts_by_id.at(node.id);
  };
  const auto neighbors = [&](const forming::PlanNode& node) {
    return hosts.empty() ? std::pair(0, 0) : placement::crowding(location_of(node), nodes, location_of);
  };
  while (nodes.size() > shards * (1 + replicas)) {
    const auto spare = std::ranges::max_element(nodes.rbegin(), nodes.rend(), {}, neighbors);
    plan.spares.push_back(spare->id);
    nodes.erase(std::next(spare).base());
  }
  if (shards == 0) return;
  const forming::Plan layout = forming::choose_plan(std::move(nodes), shards, Epoch{1}, {}, hosts_by_id);
  for (std::size_t i = 0; i < layout.nodes.size(); ++i) {
    const forming::PlanNode& node = layout.nodes[i];
    if (i < shards) {
      shares.push_back({topology.find(node.id)});
    } else {
      plan.pairings.push_back({node.id, layout.nodes[node.shard].id});
    }
  }
}

// Warns of each shard that gets slots and has all its nodes on one host. CLUSTER REBALANCE does not itself
// swap replicas, because that would leave an existing shard without a synced replica for a while.
void warn_of_shared_hosts(const Topology& topology, std::span<const Location> hosts, RebalancePlan& plan) {
  std::set<std::string_view> distinct;
  for (const Location& location : hosts) distinct.insert(location.host);
  distinct.erase("");
  if (distinct.size() < 2) return;
  const auto location_of = [&](const NodeId& id) -> const Location& {
    return hosts[topology.find(id).value];
  };
  const auto name = [&](const NodeId& id) { return name_node(topology.node(topology.find(id))); };
  std::vector<RebalancePlan::Pairing> pairs = plan.pairings;
  topology.for_each_node([&](NodeIndex /*index*/, const Node& node) {
    if (node.is_replica() && !node.primary.is_none() && !node.has_failed())
      pairs.push_back({node.id, topology.node(node.primary).id});
  });
  std::set<NodeId> targets;
  for (const RebalancePlan::Move& move : plan.moves) targets.insert(move.target);
  for (const NodeId& target : targets) {
    std::vector<NodeId> copies{target};
    for (const RebalancePlan::Pairing& pair : pairs) {
      if (pair.primary == target) copies.push_back(pair.replica);
    }
    if (placement::risk_of(copies, location_of) != placement::kOneHost) continue;
    const Location& shared = location_of(target);
    const auto own = std::ranges::find(pairs, target, &RebalancePlan::Pairing::primary);
    const auto other = std::ranges::find_if(pairs, [&](const auto& pair) {
      return placement::overlap(shared, std::array{pair.primary, pair.replica}, location_of) <
             placement::kOneHost;
    });
    std::string fix = "Add a replica on another host";
    if (other != pairs.end()) {
      fix = fmt::format(
          "After the run, send CLUSTER REPLICATE {} to {} and CLUSTER REPLICATE {} to {}, which discards their copies",
          other->primary.view(), name(own->replica), target.view(), name(other->replica));
      std::swap(own->replica, other->replica);
    }
    plan.warnings.push_back(fmt::format(
        "{} and all its replicas are on the host {}, so this shard cannot survive the loss of that host. {}",
        name(target), shared.host, fix));
  }
}

}  // namespace

std::size_t RebalancePlan::slot_count() const {
  std::size_t count = 0;
  for (const Move& move : moves) count += move.slots.count();
  return count;
}

std::string RebalancePlan::describe(const Topology& topology) const {
  const auto name = [&](const NodeId& id) { return name_node(topology.node(topology.find(id))); };
  std::string text;
  for (const Pairing& pairing : pairings)
    text += fmt::format("Make {} a replica of {}\n", name(pairing.replica), name(pairing.primary));
  for (const Move& move : moves) {
    text += fmt::format("Move {} slots ({}) from {} to {}\n", move.slots.count(), describe_slots(move.slots),
                        name(move.source), name(move.target));
  }
  if (!drained.is_none()) text += fmt::format("Remove {} and its replicas from the cluster\n", name(drained));
  for (const NodeId& spare : spares) {
    text += fmt::format(
        "Leave {} empty, because a new shard needs more nodes. Start them, or lower cluster-replicas\n",
        name(spare));
  }
  for (const std::string& warning : warnings) text += fmt::format("Warning: {}\n", warning);
  return text;
}

Result<RebalancePlan> plan_rebalance(const Topology& topology, std::span<const NodeId> excluded,
                                     std::size_t replicas, std::span<const Location> hosts) {
  if (auto obstacle = find_rebalance_obstacle(topology)) return *obstacle;
  for (const NodeId& id : excluded) {
    if (topology.find(id).is_none()) return Error(fmt::format("ERR Unknown node {} after EXCEPT", id.view()));
  }
  std::vector<SlotShare> shares;
  std::vector<forming::PlanNode> empty_nodes;
  std::size_t most_replicas = 0;
  topology.for_each_node([&](NodeIndex index, const Node& node) {
    if (!node.is_primary() || node.is_witness || (index != kSelf && !is_reachable_member(node))) return;
    const std::size_t own_replicas = topology.replicas_of(index).size();
    most_replicas = std::max(most_replicas, own_replicas);
    if (std::ranges::find(excluded, node.id) != excluded.end()) return;
    if (node.slot_count > 0 || own_replicas > 0) {
      shares.push_back({index, node.slot_count});
    } else {
      empty_nodes.push_back({node.id, {node.address.ip, node.address.port, node.address.bus_port}});
    }
  });
  RebalancePlan plan;
  // A new shard needs no more replicas than the existing ones have.
  pair_empty_nodes(topology, std::move(empty_nodes), std::min(replicas, most_replicas), hosts, plan, shares);
  std::size_t total = 0;
  for (const SlotShare& share : shares) total += share.count;
  std::ranges::stable_sort(shares, std::greater(), &SlotShare::count);
  for (std::size_t i = 0; i < shares.size(); ++i)
    shares[i].wanted = total / shares.size() + (i < total % shares.size() ? 1 : 0);
  plan.moves = match_shares(topology, std::move(shares));
  warn_of_shared_hosts(topology, hosts, plan);
  return plan;
}

Result<RebalancePlan> plan_drain(const Topology& topology, bool is_forced, bool replicas_vote) {
  const Node& self = topology.self();
  if (!self.is_primary())
    return Error("ERR Send CLUSTER DRAIN to the primary of the shard that you want to remove");
  if (auto obstacle = find_rebalance_obstacle(topology)) return *obstacle;
  std::vector<SlotShare> shares;
  topology.for_each_node([&](NodeIndex index, const Node& node) {
    if (index != kSelf && node.is_voter()) shares.push_back({index, node.slot_count, node.slot_count});
  });
  if (shares.empty()) return Error("ERR This node is the only primary with slots");
  const std::size_t remaining_nodes = topology.node_count() - 1 - topology.replicas_of(kSelf).size();
  if (replicas_vote && remaining_nodes < 3 && self.slot_count > 0 && !is_forced) {
    return Error(
        "ERR Fewer than three nodes would remain, which is too few for an automatic failover. Use FORCE to drain this shard anyway");
  }
  if (!replicas_vote && shares.size() < 3 && self.slot_count > 0 && !is_forced) {
    return Error(
        "ERR Fewer than three primaries would remain, which is too few for an automatic failover. Use FORCE to "
        "drain this shard anyway");
  }
  for (std::size_t i = 0; i < self.slot_count; ++i)
    ++std::ranges::min_element(shares, {}, &SlotShare::wanted)->wanted;
  shares.push_back({kSelf, self.slot_count, 0});
  RebalancePlan plan;
  plan.moves = match_shares(topology, std::move(shares));
  plan.drained = self.id;
  return plan;
}

}  // namespace skein
