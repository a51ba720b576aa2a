// Adapts the findings to a replica group, whose operator sees no slots and cannot use `redis-cli --cluster`,
// CLUSTER MEET or CLUSTER REPLICATE.
#include "doctor_parts.h"

namespace skein::doctor {

namespace {

// These concern several shards, or repeat what kSyncNoPrimary, kCutOff and kTooFewAcceptors say.
bool is_only_for_clusters(const Diagnosis& finding) {
  return finding.id == FindingId::kTooFewPrimaries || finding.id == FindingId::kEqualEpochs ||
         finding.id == FindingId::kNoFunctions || finding.id == FindingId::kNoWriteLease ||
         finding.id == FindingId::kHoldingBack;
}

void reword_for_group(const Patient& p, Diagnosis& finding) {
  const NodeIndex primary = p.topology.owner(Slot{});
  switch (finding.id) {
    case FindingId::kStateFail:
      finding.text = primary == kSelf ? "this primary refuses clients with READONLY"
                                      : "this node cannot confirm that its group has a working primary";
      finding.cure = "fix the other findings. If there are none, service resumes by itself within 5 s";
      break;
    case FindingId::kSlotsWithoutOwner:
      finding.text = "this node knows no primary of its group";
      finding.cure =
          "start the other nodes or fix the network, and run CLUSTER DOCTOR on them. Only if every data node has lost "
          "its files: CLUSTER RESET HARD on all nodes, including witnesses, and then CLUSTER BOOTSTRAP COMMIT on one "
          "forms a new, EMPTY group without shared settings";
      break;
    case FindingId::kMinority:
    case FindingId::kFailedPrimary:
      if (primary.is_none()) break;
      finding.text = fmt::format("the primary {} is unreachable, and no replica has replaced it",
                                 name_node(p.topology.node(primary)));
      finding.cure = failover_advice(p, primary);
      break;
    case FindingId::kForgetDeferred:
      finding.text = "CLUSTER FORGET of the primary waits for a replica to take over";
      break;
    case FindingId::kNoReplica:
      finding.text = "the primary has no replica that could take over";
      finding.cure =
          "start the replicas, or an empty node with the same group-name and cluster-seeds. A replica with "
          "replica-priority 0 or cluster-replica-no-failover yes does not count";
      break;
    case FindingId::kUnansweredMeet:
      finding.cure =
          "check that the node runs with the same group-name, and open that port in every firewall. Behind NAT, "
          "set cluster-announce-ip on every node";
      break;
    case FindingId::kSameHost: finding.cure = "start a replica on another host"; break;
    default: break;
  }
}

}  // namespace

void adapt_to_group(const Patient& p, Findings& findings) {
  std::erase_if(findings, is_only_for_clusters);
  for (Diagnosis& finding : findings) reword_for_group(p, finding);
  const std::size_t replicas =
      nodes_that(p, [](NodeIndex, const Node& node) {
        // A replaced primary is shown as a primary without slots until it returns.
        return node.is_replica() || (node.is_flagged() && !node.is_voter() && !node.is_witness);
      }).size();
  if (replicas == 0 || p.settings.min_sync_replicas < replicas || p.settings.is_witness) return;
  findings.push_back(
      {FindingId::kGroupNeedsEveryReplica,
       fmt::format("min-sync-replicas is {} and only {} nodes hold data, so writes stop if any of them fails",
                   p.settings.min_sync_replicas, replicas + 1),
       fmt::format("add a replica, or accept fewer copies with CONFIG SET min-sync-replicas {} on every node",
                   replicas - 1),
       ids_of(p.topology, silent_nodes(p))});
}

}  // namespace skein::doctor
