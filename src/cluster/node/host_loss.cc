#include "host_loss.h"

#include <algorithm>
#include <set>

#include <skein/cluster/gossip/hosts.h>

namespace skein::member {

namespace {

struct RemainingNodes {
  std::vector<bool> is_up;  // By NodeIndex.
  std::vector<bool> is_on_lost_host;
  std::size_t voters = 0;
};

HostLoss predict_for_shard(const Knowledge& known, const RemainingNodes& remaining, NodeIndex primary,
                           std::span<const NodeIndex> replicas, const insync::Record* record) {
  const Topology& topology = known.topology();
  bool has_primary = remaining.is_up[primary.value];
  std::size_t copies = has_primary ? 1 : 0;
  for (const NodeIndex index : replicas) {
    if (!remaining.is_up[index.value]) continue;
    const Node& replica = topology.node(index);
    if (record != nullptr && record->find(replica.id) == nullptr) continue;  // It is not in sync.
    ++copies;
    has_primary = has_primary || !replica.flags.has(NodeFlag::kNoFailover);
  }
  if (!has_primary) return HostLoss::kNoCopy;
  const auto can_vote = [&](const NodeId& id) {
    const NodeIndex index = topology.find(id);
    return !index.is_none() && remaining.is_up[index.value];
  };
  if ((record != nullptr && !record->is_quorum(can_vote)) ||
      (failover_mode(record) != FailoverMode::kRecord && 2 * remaining.voters <= topology.voter_count()))
    return HostLoss::kNoQuorum;
  if (copies <= known.settings.min_replicas_for_writes()) return HostLoss::kTooFewReplicas;
  if (record == nullptr) return HostLoss::kLosesWrites;
  // A primary goes on without its replicas on other hosts if those on its own satisfy min-sync-replicas.
  const auto beside_primary = std::ranges::count_if(replicas, [&](NodeIndex index) {
    return remaining.is_on_lost_host[index.value];
  });
  const bool may_be_alone = remaining.is_on_lost_host[primary.value] &&
                            static_cast<std::size_t>(beside_primary) >= known.settings.min_sync_replicas;
  return may_be_alone ? HostLoss::kSurvivedWhileInSync : HostLoss::kSurvived;
}

}  // namespace

HostLoss predict_host_loss(const Knowledge& known, const ShardRecords& records) {
  const Topology& topology = known.topology();
  if (known.state != ClusterState::kOk || topology.census().failed_owners > 0) return HostLoss::kNotServing;
  const HostNames names(topology, known.health);
  std::set<std::string_view> hosts;
  std::vector<NodeIndex> running;
  std::vector<std::pair<NodeIndex, const insync::Record*>> shards;
  topology.for_each_node([&](NodeIndex index, const Node& node) {
    if (node.is_voter()) shards.emplace_back(index, records.record_of(node.id));
    if (node.in_handshake() || PeerConditions(known).is_unreachable(node.id)) return;
    running.push_back(index);
    hosts.insert(names.of(index));
  });
  if (hosts.size() == 1) return HostLoss::kOneHost;

  const auto replicas = topology.replicas_of_each();
  HostLoss worst = HostLoss::kSurvived;
  for (const std::string_view lost : hosts) {
    RemainingNodes remaining{std::vector<bool>(topology.index_limit()),
                             std::vector<bool>(topology.index_limit())};
    for (const NodeIndex index : running) {
      remaining.is_on_lost_host[index.value] = names.of(index) == lost;
      if (names.of(index) == lost) continue;
      remaining.is_up[index.value] = true;
      remaining.voters += topology.node(index).is_voter() ? 1 : 0;
    }
    for (const auto& [primary, record] : shards)
      worst = std::max(worst, predict_for_shard(known, remaining, primary, replicas[primary.value], record));
  }
  return worst;
}

}  // namespace skein::member
