// The part of SyncReport that describes `cluster-quorum nodes`.
#include <algorithm>

#include <fmt/format.h>

#include "diagnosis/sync_report.h"

namespace skein::member {

QuorumInfo SyncReport::quorum_info() const {
  const insync::Record* record = uses_.quorum.record();
  const bool uses_nodes = record != nullptr;
  if (!uses_nodes) record = uses_.records.record();
  if (record == nullptr) return {};
  const auto is_up = [&](const NodeId& id) {
    return uses_nodes ? uses_.quorum.is_answering(id) : !conditions_.is_unreachable(id);
  };
  return {uses_nodes, record->acceptors,
          static_cast<std::size_t>(std::ranges::count_if(record->acceptors, is_up)),
          record->is_quorum(is_up)};
}

std::string_view SyncReport::describe_majority() const {
  return uses_.records.mode() == FailoverMode::kRecord ? "a majority of the acceptors"
                                                       : "a majority of the primaries";
}

bool SyncReport::is_silenced() const {
  const insync::Sickness sickness = uses_.reports.own().sickness;
  return sickness == insync::Sickness::kScript || (stops_writes(sickness) && outbox_.has_barrier());
}

void SyncReport::check_cut_off(Findings& found) const {
  const insync::Record* record = uses_.quorum.record();
  if (record == nullptr || !uses_.quorum.is_cut_off() || is_silenced()) return;
  std::vector<NodeId> missing = record->acceptors;
  std::erase_if(missing, [&](const NodeId& id) { return uses_.quorum.is_answering(id); });
  found.push_back(
      {FindingId::kCutOff,
       fmt::format(
           "This node is cut off, because only {} of its {} acceptors answer. These are unreachable or have forgotten this node: {}",
           record->acceptors.size() - missing.size(), record->acceptors.size(), names(missing)),
       fmt::format(
           "Start them or fix the network, and service resumes by itself. They may still be serving on the other side of a partition. Only after checking that they are stopped, run CLUSTER FAILOVER TAKEOVER on {}. Acknowledged writes that it lacks are then lost",
           uses_.records.leads() ? "this node" : "the remaining node of the shard that has the most data")});
}

void SyncReport::check_acceptor_count(Findings& found) const {
  const insync::Record* record = uses_.quorum.record();
  if (record == nullptr || record->acceptors.size() >= insync::kMinAcceptors || topology_.node_count() == 1)
    return;
  found.push_back(
      {FindingId::kTooFewAcceptors,
       fmt::format(
           "Automatic failover is impossible, because it needs three acceptors, and there are only these: {}",
           names(record->acceptors)),
       "Start the nodes that are down, or add a node on another host. A node with cluster-witness yes needs no memory for data"});
  topology_.for_each_node([&](NodeIndex, const Node& node) {
    if (conditions_.is_unreachable(node.id)) found.back().nodes.push_back(node.id);
  });
}

void SyncReport::check_quorum_setting(Findings& found) const {
  const bool wants_nodes = settings_.quorum == ClusterQuorum::kNodes;
  const bool uses_nodes = uses_.quorum.record() != nullptr;
  if (topology_.voter_count() == 0 || (wants_nodes ? uses_nodes : !uses_.records.holds_claims())) return;
  const std::string_view value = wants_nodes ? "nodes" : "primaries";
  const std::vector<NodeId> others = uses_.quorum.find_nodes_without(settings_.quorum);
  found.push_back(
      {FindingId::kQuorumPending,
       fmt::format("This node has cluster-quorum {}, but {}. {}", value,
                   wants_nodes ? "only the primaries vote so far"
                               : "it follows the cluster, which uses cluster-quorum nodes",
                   others.empty() ? "Not every shard has switched yet"
                                  : "These nodes have not reported the same value: " + names(others)),
       others.empty()
           ? (wants_nodes
                  ? "A shard switches by itself once all shards are synchronous and its primary serves. Start the nodes that are down"
                  : "A shard switches by itself once its primary serves and has heard the value from every node. Until all have switched, every shard stays synchronous. Start the nodes that are down, and check the links between all nodes")
           : "Give every node the same value with CONFIG SET cluster-quorum and CONFIG REWRITE. Replace Redis and Valkey nodes with Skein first, and start the nodes that are down, or CLUSTER FORGET those whose data is lost for good",
       {},
       wants_nodes ? Severity::kWarning : Severity::kNotice});
}

void SyncReport::check_unsupported_nodes(Findings& found, MonoTime now) const {
  if (uses_.quorum.record() == nullptr) return;
  std::vector<NodeId> unsupported;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (announced(index).is_redis_or_valkey()) unsupported.push_back(node.id);
  });
  const std::string_view refused = uses_.quorum.refused_peer(now);
  if (unsupported.empty() && refused.empty()) return;
  found.push_back(
      {FindingId::kQuorumUnsupported,
       refused.empty()
           ? "These nodes cannot vote, because they are Redis, Valkey or Skein before 0.4.0: " +
                 names(unsupported)
           : fmt::format(
                 "The node at {} was not allowed to join, because it is Redis, Valkey or Skein before 0.4.0",
                 refused),
       "Run this release of Skein there, or first set cluster-quorum primaries on every node"});
}

}  // namespace skein::member
