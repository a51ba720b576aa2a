#include "members/roll_call.h"

#include <set>

#include <fmt/format.h>

#include <skein/cluster/node/types/names.h>

namespace skein::member {

namespace {

// A node's port is unknown once another node has answered at its address.
bool has_name(const Node& node, std::string_view hostname, std::uint16_t port) {
  return !hostname.empty() && node.hostname == hostname &&
         (node.address.port == port || node.address.port == 0);
}

}  // namespace

template <typename Matches>
NodeIndex RollCall::find_node(Matches&& matches) const {
  NodeIndex found = kNoNode;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (found.is_none() && !node.in_handshake() && matches(index, node)) found = index;
  });
  return found;
}

// A replaced node that keeps running must not replace its own successor. If this node has met them in the
// wrong order, the seeds show which one has the name now.
bool RollCall::has_successor(NodeIndex index) const {
  const NodeIndex successor = find_node([&](NodeIndex other, const Node& node) {
    if (other == index || !has_name(topology_.node(index), node.hostname, node.address.port) ||
        !conditions_.is_present(other))
      return false;
    const MonoTime met = std::max(health_.at(other).added, joined_);
    return met + settings_.node_timeout >= health_.at(index).added ||
           (needs_repair() && forming::find_reply(uses_.seeds.survey(), node.id) != nullptr);
  });
  return !successor.is_none();
}

bool RollCall::is_replaced(NodeIndex index) const {
  return conditions_.is_absent(index, /*reaches_quorum=*/false, shared_.last_tick) && has_successor(index);
}

bool RollCall::is_name_taken(const forming::SeedReply& seed) const {
  const auto is_namesake = [&](NodeIndex index, const Node& node) {
    return node.id != seed.id && conditions_.is_present(index) &&
           has_name(node, seed.hostname, seed.address.port);
  };
  return !find_node(is_namesake).is_none();
}

// A claim redirects a replica only if it takes slots from its primary, which a new node may never have heard.
NodeIndex RollCall::find_missed_primary() const {
  if (self().primary.is_none()) return kNoNode;
  const Node& followed = topology_.node(self().primary);
  return followed.is_voter() || !followed.is_flagged() ? kNoNode : find_recorded_owner();
}

NodeIndex RollCall::find_recorded_owner() const {
  if (!uses_.records.is_synchronous()) return kNoNode;
  const NodeIndex primary = topology_.find(uses_.records.record()->primary().node);
  return conditions_.is_present(primary) && topology_.node(primary).is_voter() ? primary : kNoNode;
}

bool RollCall::has_moved_to_replaced_owner() const {
  if (self().primary.is_none() || uses_.records.follows_own_shard()) return false;
  return topology_.node(self().primary).is_voter() && is_replaced(self().primary) &&
         !find_recorded_owner().is_none();
}

bool RollCall::needs_repair() const {
  const auto is_up = [&](const NodeId& id) { return !conditions_.is_unreachable(id); };
  const insync::Record* record = uses_.records.record();
  const Census& all = topology_.census();
  return all.assigned_slots < kSlotCount || all.reachable_voters < all.voters ||
         (record != nullptr && !(record->is_quorum(is_up) && is_up(record->primary().node)));
}

// A node keeps the cluster-shards with which it started, so after a shrink only the new nodes know the size.
std::size_t RollCall::expected_nodes() const {
  const forming::ClusterSpec& wish = settings_.wish;
  if (wish.seeds.size() > 1) return wish.seeds.size();
  std::size_t expected = wish.shards_or_default() * (1 + wish.replicas);
  for (const forming::SeedView& view : uses_.seeds.survey()) {
    if (view.reply && view.reply->answer && view.reply->answer->shards > 0)
      expected =
          std::min<std::size_t>(expected, view.reply->answer->shards * (1 + view.reply->answer->replicas));
  }
  return expected;
}

std::string RollCall::find_missing() const {
  std::set<std::pair<std::string_view, std::uint16_t>> names;
  const NodeIndex missing = find_node([&](NodeIndex index, const Node& node) {
    if (node.hostname.empty()) return !conditions_.is_present(index) && node.is_voter();
    names.emplace(node.hostname, node.address.port);
    return !conditions_.is_present(index) && !is_replaced(index);
  });
  if (!missing.is_none())
    return name_node(topology_.node(missing)) + " does not answer, and has not been replaced";
  std::erase_if(names, [](const auto& name) { return name.second == 0; });
  if (names.size() >= expected_nodes()) return {};
  return fmt::format("only {} of {} nodes answer", names.size(), expected_nodes());
}

bool RollCall::has_better_copy(NodeIndex other) const {
  const Node& node = topology_.node(other);
  const insync::Record* record = uses_.records.record();
  if (record != nullptr && record->primary().node == node.id &&
      !uses_.records.has_restarted(record->primary()))
    return true;
  const auto& status = uses_.reports.peer(node.id).status;
  if (status && status->candidacy && status->candidacy->is_loading) return true;
  const auto order = compare_candidates(uses_.datasets.rank_of(other), uses_.datasets.rank_of(kSelf));
  const auto tie_break = [](const Node& one) {
    return std::tuple(one.is_primary(), !one.flags.has(NodeFlag::kNoFailover), one.id);
  };
  return std::is_eq(order) ? tie_break(node) > tie_break(self()) : std::is_gt(order);
}

bool RollCall::should_take_over() const {
  if (self().is_primary() ? !self().is_voter() : self().primary.is_none() || settings_.replica_no_failover)
    return false;
  const ShardRecords& records = uses_.records;
  const auto answers = [&](const NodeId& id) { return conditions_.is_present(topology_.find(id)); };
  const bool has_quorum = !records.is_synchronous() || records.record()->is_quorum(answers);
  if (has_quorum && (self().is_primary() || conditions_.is_present(self().primary))) return false;
  const auto is_intact = [&](const insync::Member& member) {
    return answers(member.node) && !records.has_restarted(member);
  };
  if (has_quorum && records.mode() == FailoverMode::kRecord &&
      std::ranges::any_of(records.record()->members, is_intact))
    return false;
  const NodeIndex primary = self().is_primary() ? kSelf : self().primary;
  const auto is_better = [&](NodeIndex index, const Node& node) {
    const bool is_of_shard = index == primary || node.primary == primary || records.is_in_shard(node.id);
    return index != kSelf && is_of_shard && (node.is_replica() || node.is_voter()) &&
           conditions_.is_present(index) && has_better_copy(index);
  };
  return records.leads() || find_node(is_better).is_none();
}

NodeIndex RollCall::find_orphan() const {
  return find_node([&](NodeIndex index, const Node& node) {
    return node.is_replica() && conditions_.is_present(index) && !conditions_.is_present(node.primary);
  });
}

std::string RollCall::find_possible_holder() const {
  if (const NodeIndex orphan = find_orphan(); !orphan.is_none())
    return fmt::format("the replica {} has not taken over", name_node(topology_.node(orphan)));
  const NodeIndex listed = find_node([&](NodeIndex index, const Node&) {
    return !conditions_.is_present(index) &&
           shared_.last_tick - health_.at(index).named_at < PeerConditions::kPresentWithin;
  });
  return listed.is_none() ? "" : "other nodes still list " + name_node(topology_.node(listed));
}

SlotBitmap RollCall::choose_lost_slots() const {
  const auto is_spare = [](const Node& node) {
    return node.is_primary() && !node.is_voter() && !node.is_witness;
  };
  const auto goes_first = [&](NodeIndex index, const Node& node) {
    return is_spare(node) && conditions_.is_present(index) && node.id < self().id;
  };
  if (!is_spare(self()) || !find_node(goes_first).is_none() || !find_possible_holder().empty()) return {};
  const std::size_t owners = topology_.voter_count();
  const std::size_t lost_shards = std::max(settings_.wish.shards_or_default(), owners + 1) - owners;
  std::size_t share = (kSlotCount - topology_.assigned_slots() + lost_shards - 1) / lost_shards;
  SlotBitmap slots;
  for (Slot slot{0}; share > 0; ++slot.value) {
    if (!topology_.owner(slot).is_none()) continue;
    slots.set(slot);
    --share;
  }
  return slots;
}

}  // namespace skein::member
