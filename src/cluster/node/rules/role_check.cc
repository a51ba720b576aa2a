#include <skein/cluster/node/rules/role_check.h>

#include <algorithm>

#include <skein/base/checksums.h>

namespace skein {

namespace {

// The delay before this primary repeats an unanswered role check query, or restarts a failed check. Queries
// can be lost when a link closes. The cause of a failed check clears quickly: the new primary's claim
// arrives, or the election ends.
constexpr milliseconds kRoleCheckRetry{300};

std::vector<NodeIndex> other_voters(const Topology& topology) {
  std::vector<NodeIndex> voters;
  topology.for_each_node([&](NodeIndex index, const Node& node) {
    if (index != kSelf && node.is_voter()) voters.push_back(index);
  });
  return voters;
}

std::uint64_t hash_replicas(const Topology& topology, NodeIndex primary) {
  std::uint64_t sum = 0;
  for (const NodeIndex replica : topology.replicas_of(primary))
    sum += crc64(0, topology.node(replica).id.view());
  return sum;
}

}  // namespace

std::uint64_t hash_electorate(const Topology& topology, NodeIndex primary) {
  std::uint64_t voters = 0;
  topology.for_each_node([&](NodeIndex, const Node& node) {
    if (node.is_voter()) voters += crc64(0, node.id.view());
  });
  // Voters are weighted so that the checksum changes when a replica becomes a voter.
  return hash_replicas(topology, primary) + 3 * voters;
}

bool knows_successor(NodeIndex asker, std::string_view slots, Epoch config_epoch,
                     const HeirQuestion& question, const Topology& topology) {
  if (!topology.node(asker).is_primary() || hash_electorate(topology, asker) != question.electorate)
    return true;
  bool is_disputed = false;
  SlotBitmap::from_wire(slots).for_each([&](Slot slot) {
    const NodeIndex owner = topology.owner(slot);
    if (owner.is_none() || owner == asker) return;
    // An equal config epoch also counts, because a replica can be elected in an epoch that its primary
    // (`asker`) took without a vote.
    is_disputed = is_disputed || topology.node(owner).config_epoch >= config_epoch;
  });
  return is_disputed;
}

void RoleCheck::ask(Phase phase) {
  phase_ = phase;
  ++number_;
  is_refuted_ = false;
  asked_.clear();
}

bool RoleCheck::has_answered(NodeIndex node) const {
  return std::any_of(asked_.begin(), asked_.end(),
                     [&](const Asked& asked) { return asked.node == node && asked.has_answered; });
}

void RoleCheck::forget(NodeIndex node) {
  std::erase_if(asked_, [&](const Asked& asked) { return asked.node == node; });
}

void RoleCheck::remember_electorate(const Topology& topology) {
  replicas_.clear();
  for (const NodeIndex replica : topology.replicas_of(kSelf)) replicas_.push_back(topology.node(replica).id);
  voters_ = topology.voter_count();
}

bool RoleCheck::update(const Topology& topology, MonoTime now, milliseconds node_timeout) {
  const nanoseconds age = now - begun_;
  if (phase_ == Phase::kIdle || is_refuted_ || age >= node_timeout / 2) {
    if (age < kRoleCheckRetry) return false;
    ask(Phase::kVoters);
    begun_ = now;
  }
  const auto answered = [&](NodeIndex node) { return has_answered(node); };
  if (phase_ == Phase::kVoters) {
    const auto voters = other_voters(topology);
    const auto agreeing = static_cast<std::size_t>(std::count_if(voters.begin(), voters.end(), answered));
    if (agreeing < std::max(voters.size() + 1, voters_) / 2) return false;
    ask(Phase::kReplicas);
  }
  const auto replicas = topology.replicas_of(kSelf);
  const auto still_follows = [&](const NodeId& id) {
    return std::find(replicas.begin(), replicas.end(), topology.find(id)) != replicas.end();
  };
  if (!std::all_of(replicas_.begin(), replicas_.end(), still_follows)) return false;
  if (!std::all_of(replicas.begin(), replicas.end(), answered)) return false;
  stop();
  return true;
}

std::vector<NodeIndex> RoleCheck::nodes_to_ask(const Topology& topology, MonoTime now) const {
  if (phase_ == Phase::kIdle || is_refuted_) return {};
  auto wanted = phase_ == Phase::kVoters ? other_voters(topology) : topology.replicas_of(kSelf);
  std::erase_if(wanted, [&](NodeIndex node) {
    return std::any_of(asked_.begin(), asked_.end(), [&](const Asked& asked) {
      return asked.node == node && (asked.has_answered || now - asked.at < kRoleCheckRetry);
    });
  });
  return wanted;
}

void RoleCheck::on_asked(NodeIndex node, MonoTime now) {
  std::erase_if(asked_, [&](const Asked& asked) { return asked.node == node; });
  asked_.push_back({node, now});
}

void RoleCheck::on_answer(NodeIndex node, const HeirAnswer& answer, bool follows) {
  if (phase_ == Phase::kIdle || answer.number != number_) return;
  const auto at =
      std::find_if(asked_.begin(), asked_.end(), [&](const Asked& asked) { return asked.node == node; });
  if (at == asked_.end()) return;
  const bool is_refuting = phase_ == Phase::kVoters ? answer.knows_heir : answer.stands || !follows;
  is_refuted_ = is_refuted_ || is_refuting;
  at->has_answered = true;
}

}  // namespace skein
