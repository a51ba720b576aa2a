#include "next_step.h"

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include <skein/cluster/topology/placement_rule.h>
#include <skein/cluster/topology/slot_ranges.h>

namespace skein::resize {

namespace {

using NodeList = std::vector<const ListedNode*>;
using MaybeStep = std::optional<Step>;

const NodesLine* find_line(const ListedNode& node, const std::string& id) {
  const auto line =
      std::ranges::find_if(node.view, [&](const NodesLine& each) { return each.shard.node_id == id; });
  return line == node.view.end() ? nullptr : &*line;
}

// PFAIL counts too, because a node that only a minority knows is never marked FAIL.
bool is_gone(const NodesLine& line) {
  return line.flags.find("fail") != std::string::npos || line.flags.find("noaddr") != std::string::npos;
}

std::pair<int, int> crowding_of(const ListedNode* node, const NodeList& among) {
  return placement::crowding(node->location, among, &ListedNode::location);
}

Step wait_because(const std::string& reason) { return {Step::Kind::kWait, "Waiting, because " + reason}; }

Step send_to(const ListedNode* node, std::vector<std::string> command, std::string text,
             Step::Kind kind = Step::Kind::kSend) {
  return {kind, std::move(text), {{node, std::move(command)}}};
}

class StepChooser {
 public:
  StepChooser(std::span<const ListedNode> nodes, std::size_t shards)
      : nodes_(nodes),
        shards_(shards),
        shard_size_(static_cast<std::size_t>(std::ranges::count_if(nodes, &ListedNode::stays)) / shards) {
    for (const ListedNode& node : nodes) {
      if (node.slots() > 0) owners_.push_back(&node);
    }
    for (const ListedNode& node : nodes) {
      const bool is_known = std::ranges::any_of(owners_, [&](const ListedNode* owner) {
        return find_line(*owner, node.id()) != nullptr;
      });
      (is_known ? members_ : outside_).push_back(&node);
    }
    choose_primaries();
  }

  // Each rule relies on the earlier ones having found nothing to do. In particular, a node is removed only
  // while all nodes that stay are in sync.
  [[nodiscard]] Step choose() const {
    for (const auto rule :
         {&StepChooser::check_owners, &StepChooser::check_unlisted, &StepChooser::await_readiness,
          &StepChooser::forget_lost, &StepChooser::await_agreement, &StepChooser::add_missing,
          &StepChooser::drain, &StepChooser::free_replica, &StepChooser::assign_replica,
          &StepChooser::promote, &StepChooser::remove_leaving, &StepChooser::rebalance}) {
      if (auto step = (this->*rule)()) return *step;
    }
    return {Step::Kind::kDone,
            fmt::format("The cluster is balanced. Shards: {}, nodes: {}", shards_, members_.size())};
  }

 private:
  // Returns the nodes of this primary's shard that stay, which may include the primary.
  [[nodiscard]] NodeList staying_in(const std::string& primary) const {
    NodeList found;
    for (const ListedNode* node : members_) {
      if (node->stays && (node->id() == primary || node->self.primary == primary)) found.push_back(node);
    }
    return found;
  }

  [[nodiscard]] bool is_listed(const std::string& id) const {
    return std::ranges::count(nodes_, id, &ListedNode::id) > 0;
  }

  [[nodiscard]] bool is_chosen_primary(const std::string& id) const {
    return std::ranges::count(primaries_, id, &ListedNode::id) > 0;
  }

  // Adds empty primaries to the slot owners until there are enough. Those with replicas come first, so that
  // the choice is stable.
  void choose_primaries() {
    primaries_ = owners_;
    NodeList empty = members_;
    std::erase_if(empty, [](const ListedNode* node) {
      return !node->stays || node->is_replica() || node->slots() > 0;
    });
    while (primaries_.size() < shards_ && !empty.empty()) {
      const auto best = std::ranges::min_element(empty, {}, [&](const ListedNode* node) {
        return std::pair(staying_in(node->id()).size() == 1, crowding_of(node, primaries_));
      });
      primaries_.push_back(*best);
      empty.erase(best);
    }
  }

  // Returns the nodes that stay, have no replicas that stay, and are not needed where they are.
  [[nodiscard]] NodeList find_surplus() const {
    NodeList surplus = members_;
    std::erase_if(surplus, [&](const ListedNode* node) {
      return !node->stays || is_chosen_primary(node->id()) || staying_in(node->id()).size() > 1 ||
             (is_chosen_primary(node->self.primary) && staying_in(node->self.primary).size() <= shard_size_);
    });
    return surplus;
  }

  // Returns by how much the risk of a surplus node's shard rises without it.
  [[nodiscard]] int loss_without(const ListedNode* node) const {
    if (!is_chosen_primary(node->self.primary) || shard_size_ == 1) return 0;
    NodeList shard = staying_in(node->self.primary);
    const int before = placement::risk_of(shard, &ListedNode::location);
    std::erase(shard, node);
    return placement::risk_of(shard, &ListedNode::location) - before;
  }

  // Among equally safe nodes, this takes one from the zone and host where the surplus and the incomplete
  // shards have the most nodes, because it would be the hardest to place later.
  [[nodiscard]] const ListedNode* choose_replica(const NodeList& shard, const NodeList& surplus) const {
    NodeList unsettled = surplus;
    for (const ListedNode* primary : primaries_) {
      const NodeList copies = staying_in(primary->id());
      if (copies.size() < shard_size_) unsettled.insert(unsettled.end(), copies.begin(), copies.end());
    }
    return std::ranges::max(surplus, {}, [&](const ListedNode* node) {
      NodeList joined = shard;
      joined.push_back(node);
      const int risk = placement::risk_of(joined, &ListedNode::location) + loss_without(node);
      return std::tuple(-risk, -placement::overlap(node->location, shard, &ListedNode::location),
                        crowding_of(node, unsettled));
    });
  }

  [[nodiscard]] Step with_forget(Step step, const std::string& id) const {
    for (const ListedNode* node : members_) {
      if (node->id() != id && node->self.primary != id && find_line(*node, id) != nullptr)
        step.requests.push_back({node, {"CLUSTER", "FORGET", id}});
    }
    return step;
  }

  // The reset comes first, because synchronous replication is safe only if a forgotten member no longer acts
  // as one. It fails if the node has meanwhile become a primary with keys.
  [[nodiscard]] Step reset(const ListedNode* node, std::string_view purpose,
                           Step::Kind kind = Step::Kind::kSend) const {
    return with_forget(send_to(node, {"CLUSTER", "RESET", "HARD"},
                               fmt::format("Resetting {} to {}", node->name, purpose), kind),
                       node->id());
  }

  [[nodiscard]] MaybeStep check_owners() const {
    SlotBitmap covered;
    for (const ListedNode& node : nodes_) {
      if (std::ranges::count(nodes_, node.id(), &ListedNode::id) > 1)
        return wait_because(node.name + " and another listed address lead to the same node");
      if (!(covered & node.self.shard.slots).empty())
        return wait_because(node.name + " and another node claim the same slots");
      covered = covered | node.self.shard.slots;
    }
    if (covered.count() != kSlotCount)
      return wait_because("some slots belong to no node that is listed and reachable");
    return std::nullopt;
  }

  [[nodiscard]] MaybeStep check_unlisted() const {
    for (const ListedNode* node : outside_) {
      const auto is_known = [&](const ListedNode* member) {
        return find_line(*node, member->id()) != nullptr;
      };
      if (node->view.size() > 1 && std::ranges::none_of(members_, is_known))
        return wait_because(node->name + " belongs to another cluster");
    }
    for (const ListedNode* node : members_) {
      for (const NodesLine& line : node->view) {
        if (!is_listed(line.shard.node_id) && !(is_gone(line) && line.shard.slots.empty()))
          return wait_because(fmt::format("the member {} is unlisted or unreachable, but has not failed",
                                          name_of(line.shard)));
      }
    }
    return std::nullopt;
  }

  [[nodiscard]] MaybeStep await_readiness() const {
    for (const ListedNode* node : members_) {
      if (node->is_exchanging) return wait_because(node->name + " is exchanging replicas");
      if (node->stays && !node->not_ready_reason.empty())
        return wait_because(fmt::format("{} is not ready: {}", node->name, node->not_ready_reason));
    }
    return std::nullopt;
  }

  [[nodiscard]] MaybeStep forget_lost() const {
    // A node that is outside may be the replacement for which a stopping primary waits.
    const bool is_complete = std::ranges::none_of(outside_, [](const ListedNode* node) {
      return node->stays && node->view.size() == 1;
    });
    for (const ListedNode* node : members_) {
      for (const NodesLine& line : node->view) {
        if (is_listed(line.shard.node_id)) continue;
        if (!is_complete) return join_empty();
        if (node->self.primary == line.shard.node_id)
          return reset(node, "detach it from its failed primary", Step::Kind::kSendIfStable);
        return with_forget({Step::Kind::kSend, "Forgetting the failed node " + line.shard.node_id},
                           line.shard.node_id);
      }
    }
    return std::nullopt;
  }

  [[nodiscard]] MaybeStep await_agreement() const {
    for (const ListedNode* node : members_) {
      for (const ListedNode* other : members_) {
        const NodesLine* const line = find_line(*node, other->id());
        if (line == nullptr || is_gone(*line) || line->primary != other->self.primary ||
            line->shard.slots != other->self.shard.slots)
          return wait_because("the nodes disagree about " + other->name);
      }
      if (node->slots() > 0 && !node->reaches_acceptors)
        return wait_because(node->name + " does not reach all of its voting nodes");
    }
    return std::nullopt;
  }

  // Unlike CLUSTER MEET, CLUSTER BOOTSTRAP keeps the node unready until it has synced with a primary that
  // needs it.
  [[nodiscard]] MaybeStep join_empty() const {
    const ServerAddress& seed = owners_.front()->self.shard.address;
    for (const ListedNode* node : outside_) {
      if (!node->stays || node->view.size() > 1) continue;
      std::vector<std::string> command{"CLUSTER", "BOOTSTRAP", "COMMIT", "SEEDS", seed.text()};
      // With too high a cluster-replicas, the node would always join a shard that is already complete.
      if (node->configured_replicas >= shard_size_)
        command = {"CLUSTER", "MEET", seed.host, std::to_string(seed.port), std::to_string(seed.bus_port)};
      return send_to(node, std::move(command), "Adding " + node->name);
    }
    return std::nullopt;
  }

  [[nodiscard]] MaybeStep add_missing() const {
    if (auto step = join_empty()) return step;
    const auto node = std::ranges::find_if(outside_, &ListedNode::stays);
    if (node == outside_.end()) return std::nullopt;
    // For a moment, a node that is joining looks like one that was removed.
    return reset(*node, "let it join again", Step::Kind::kSendIfStable);
  }

  [[nodiscard]] MaybeStep drain() const {
    if (owners_.size() <= shards_) return std::nullopt;
    const ListedNode* const owner = std::ranges::min(owners_, {}, [&](const ListedNode* node) {
      return std::pair(staying_in(node->id()).size(), node->slots());
    });
    return send_to(owner, {"CLUSTER", "DRAIN", "FORCE"}, "Draining the shard of " + owner->name,
                   Step::Kind::kMoveSlots);
  }

  // If primaries are missing, all empty ones are chosen, so the surplus consists of replicas.
  [[nodiscard]] MaybeStep free_replica() const {
    const NodeList surplus = find_surplus();
    if (primaries_.size() == shards_) return std::nullopt;
    if (surplus.empty()) return wait_because("no node is available for a new shard");
    const auto loss = [&](const ListedNode* node) { return loss_without(node); };
    return reset(*std::ranges::min_element(surplus.rbegin(), surplus.rend(), {}, loss),
                 "use it in a new shard");
  }

  [[nodiscard]] MaybeStep assign_replica() const {
    const NodeList surplus = find_surplus();
    for (const ListedNode* primary : primaries_) {
      const NodeList shard = staying_in(primary->id());
      if (shard.size() >= shard_size_) continue;
      if (surplus.empty()) return wait_because("no node is available as a replica of " + primary->name);
      const ListedNode* const replica = choose_replica(shard, surplus);
      return send_to(replica, {"CLUSTER", "REPLICATE", primary->id()},
                     fmt::format("Making {} a replica of {}", replica->name, primary->name));
    }
    return std::nullopt;
  }

  [[nodiscard]] MaybeStep promote() const {
    for (const ListedNode* owner : owners_) {
      if (owner->stays) continue;
      const ListedNode* const replica =
          std::ranges::min(staying_in(owner->id()), {},
                           [&](const ListedNode* node) { return crowding_of(node, owners_); });
      return send_to(replica, {"CLUSTER", "FAILOVER"},
                     fmt::format("Failing over from {} to {}", owner->name, replica->name));
    }
    return std::nullopt;
  }

  // Drained nodes are reset too, so that their files can be used again. They come last, because they still
  // redirect clients.
  [[nodiscard]] MaybeStep remove_leaving() const {
    for (NodeList leaving : {members_, outside_}) {
      std::erase_if(leaving, [](const ListedNode* node) { return node->stays || node->view.size() == 1; });
      if (!leaving.empty()) return reset(std::ranges::max(leaving, {}, &ListedNode::is_replica), "remove it");
    }
    return std::nullopt;
  }

  [[nodiscard]] MaybeStep rebalance() const {
    const auto [fewest, most] = std::ranges::minmax(primaries_, {}, &ListedNode::slots);
    if (most->slots() - fewest->slots() <= 1) return std::nullopt;
    return send_to(owners_.front(), {"CLUSTER", "REBALANCE"}, "Rebalancing the slots",
                   Step::Kind::kMoveSlots);
  }

  std::span<const ListedNode> nodes_;
  std::size_t shards_;
  std::size_t shard_size_;
  NodeList owners_;     // The nodes that claim slots.
  NodeList members_;    // The nodes that a slot owner knows.
  NodeList outside_;    // All other nodes.
  NodeList primaries_;  // The slot owners, and the primaries of the new shards.
};

}  // namespace

Step choose_step(std::span<const ListedNode> nodes, std::size_t shards) {
  return StepChooser(nodes, shards).choose();
}

}  // namespace skein::resize
