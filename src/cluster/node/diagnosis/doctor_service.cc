// Findings on what stops the service, or will: slots, majorities, epochs, and absent nodes.
#include <algorithm>
#include <map>

#include <fmt/ranges.h>

#include <skein/cluster/forming/survey.h>
#include <skein/cluster/gossip/health.h>
#include <skein/cluster/node/rules/recovery.h>

#include "doctor_parts.h"

namespace skein::doctor {

namespace {

// Any slow command or busy disk takes this long now and then.
constexpr milliseconds kLowNodeTimeout{1000};

Findings state_fail(const Patient& p) {
  if (p.state == ClusterState::kOk) return {};
  std::vector<std::string> why;
  std::size_t failed_slots = 0;
  const auto voters = nodes_that(p, [&](NodeIndex, const Node& node) {
    if (node.has_failed()) failed_slots += node.slot_count;
    return node.is_voter();
  });
  const auto lost = std::count_if(voters.begin(), voters.end(),
                                  [&](NodeIndex index) { return p.topology.node(index).is_flagged(); });
  const std::size_t unowned = kSlotCount - p.topology.assigned_slots();
  if (p.is_cut_off) why.push_back("this node is cut off from its acceptors");
  if (p.quorum == nullptr && voters.size() - static_cast<std::size_t>(lost) < voters.size() / 2 + 1) {
    why.push_back("most primaries are unreachable");
  }
  if (p.settings.require_full_coverage) {
    if (unowned > 0) why.push_back(fmt::format("{} slots have no owner", unowned));
    if (failed_slots > 0) why.push_back(fmt::format("{} slots belong to failed nodes", failed_slots));
  }
  const bool lacks_slots_only = why.size() == 1 && (unowned > 0 || failed_slots > 0) && !p.holding_back;
  if (p.holding_back) why.push_back("this primary restarted with missing data and refuses clients");
  if (why.empty() && !p.recovery_wait.cause.empty()) {
    return {
        {FindingId::kStateFail,
         "cluster_state is fail: this primary has restarted, and is checking whether a replica has newer data: " +
             p.recovery_wait.cause,
         p.recovery_wait.fix}};
  }
  if (why.empty()) {
    return {
        {FindingId::kStateFail,
         "cluster_state is fail: after starting or rejoining, a primary waits briefly for configuration updates",
         "none: service resumes automatically after 2 to 5 s"}};
  }
  std::string cure = "fix the other findings";
  if (lacks_slots_only) {
    cure += "; CONFIG SET cluster-require-full-coverage no serves the other slots meanwhile";
  }
  return {{FindingId::kStateFail, fmt::format("cluster_state is fail: {}", fmt::join(why, ", ")), cure}};
}

Findings minority(const Patient& p) {
  const VotersAway gone = voters_away(p);
  if (p.quorum != nullptr || !gone.is_majority()) return {};
  std::string cure =
      "start them or fix the network; CLUSTER MEET <new ip> <port> for each whose address has changed";
  if (std::ranges::none_of(gone.away, [&](NodeIndex index) { return is_heard(p, index); })) {
    cure +=
        ". They may still be serving on the other side of a partition. Only after checking on their hosts that "
        "they are stopped for good: CLUSTER FAILOVER TAKEOVER at one replica of each, the one with the newest data. "
        "Writes that it lacks are lost. Offsets in INFO replication are comparable only if master_replid is the same";
  }
  return {{FindingId::kMinority,
           fmt::format("only {} of {} primaries with slots are reachable, {} are needed; unreachable: {}",
                       gone.voters - gone.away.size(), gone.voters, gone.needed(), list_nodes(p, gone.away)),
           std::move(cure)}};
}

// A node that waits may already own all slots, if it has loaded the dump of a standalone server.
Findings cluster_not_formed(const Patient& p) {
  if (p.not_formed == nullptr) return {};
  return {{FindingId::kNotFormed,
           fmt::format("the {} is not formed yet: {}", p.settings.kind_name(), p.not_formed->reason),
           p.not_formed->cure}};
}

Findings slots_without_owner(const Patient& p) {
  if (p.topology.assigned_slots() == kSlotCount) return {};  // INFO asks often
  if (p.not_formed != nullptr) return {};
  SlotBitmap unowned;
  for (std::uint16_t s = 0; s < kSlotCount; ++s) {
    if (p.topology.owner({s}).is_none()) unowned.set({s});
  }
  if (unowned.empty()) return {};
  if (unowned.count() == kSlotCount && p.topology.node_count() == 1) {
    return {
        {FindingId::kSlotsWithoutOwner,
         "this node is in no cluster yet: it knows no other node and no slot has an owner",
         fmt::format(
             "redis-cli --cluster create {} <other nodes> --cluster-replicas 1, or --cluster add-node {} <a node "
             "of the cluster>",
             own_address(p), own_address(p))}};
  }
  const std::string text =
      fmt::format("{} slots have no owner: {}", unowned.count(), describe_slots(unowned));
  // A node that starts with keys but without nodes.conf claims their slots. If it got the other slots too,
  // and then met its old cluster with a higher epoch, every shard would resync from it.
  if (p.topology.node_count() == 1) {
    return {
        {FindingId::kSlotsWithoutOwner,
         text + "; this node knows no other node, and may have lost its nodes.conf",
         fmt::format(
             "if it was in a cluster, do not assign slots or introduce it yet: its claims could make the other "
             "nodes delete their keys. If that cluster still serves this shard, stop this node, keep its dir as a "
             "backup, start it in an empty one and run redis-cli --cluster add-node {0} <a node of the cluster> "
             "--cluster-slave. If the shard has no other copy, CLUSTER FORGET its old ID on every node, then "
             "CLUSTER MEET this node, and check again. Only if it is to be a cluster of its own: redis-cli --cluster fix {0}",
             own_address(p))}};
  }
  // Gossip does not tell of a primary that has lost its address, so a newcomer knows only its replicas.
  const Nodes orphans =
      nodes_that(p, [](NodeIndex, const Node& n) { return n.is_replica() && n.primary.is_none(); });
  if (!orphans.empty()) {
    return {{FindingId::kSlotsWithoutOwner,
             fmt::format("{}; their keys may be at {}, replicas of primaries that are unknown here", text,
                         list_nodes(p, orphans)),
             fmt::format("{} CLUSTER DOCTOR first; assigning the slots now would delete those keys",
                         cli_at(p.topology.node(orphans.front())))}};
  }
  // A node learns of slots only from packets of their owner.
  Nodes unheard = nodes_that(p, [&](NodeIndex index, const Node& node) {
    return index != kSelf && !node.in_handshake() && (p.health.at(index).hearsay || node.is_flagged());
  });
  if (!unheard.empty()) {
    const std::string names = list_nodes(p, unheard);
    unheard.push_back(kSelf);
    return {{FindingId::kSlotsWithoutOwner,
             fmt::format("{}; they may belong to a node that does not answer here: {}", text, names),
             "start those nodes or fix the network, or CLUSTER FORGET those whose files are lost; then check "
             "again. Assigning the slots now would make their owner delete its keys",
             ids_of(p.topology, unheard)}};
  }
  return {
      {FindingId::kSlotsWithoutOwner, text,
       fmt::format(
           "redis-cli --cluster fix {}, which asks every primary for the slots and their keys first. "
           "Before that, make sure that CLUSTER NODES lists every primary: one that joins later can lose its keys",
           own_address(p))}};
}

Findings failed_primaries(const Patient& p) {
  Findings found;
  for (const NodeIndex index :
       nodes_that(p, [](NodeIndex, const Node& n) { return n.has_failed() && n.slot_count > 0; })) {
    const Node& node = p.topology.node(index);
    const Nodes successors = replicas_by_data(p, index);
    const auto since = p.health.at(index).failed_at;
    const std::string head =
        fmt::format("{} has failed{} and still owns {} slots", name_node(node),
                    since == MonoTime{} ? "" : fmt::format(" for {}", span_text(p.now - since)),
                    node.slot_count);
    const std::string replicas =
        successors.empty()
            ? "; none of its replicas is up"
            : fmt::format("; its replicas {} are up; their logs and CLUSTER DOCTOR show why none took over",
                          list_nodes(p, successors));
    found.push_back({FindingId::kFailedPrimary, head + replicas, failover_advice(p, index), about(p, index)});
  }
  return found;
}

Findings holding_back(const Patient& p) {
  if (!p.holding_back) return {};
  Nodes with_data = replicas_by_data(p, kSelf);
  std::erase_if(with_data, [&](NodeIndex replica) { return offset_of(p, replica) == ReplOffset{}; });
  const std::string head = p.has_old_data
                               ? "this primary has started with older data than a replica and refuses clients"
                               : "this primary has started without its data and refuses clients";
  const WaitText& wait = p.recovery_wait;
  if (with_data.empty() && !p.has_old_data) {
    return {{FindingId::kHoldingBack,
             head + ": a replica that has the data may still come back" +
                 (wait.cause.empty() ? "" : "; " + wait.cause),
             fmt::format(
                 "start its replicas. Without them it serves its slots EMPTY once most primaries have been "
                 "reachable for {}. To use a backup, stop it, restore its RDB file and start it again",
                 span_text(Recovery::long_wait(p.settings.node_timeout)))}};
  }
  if (!wait.cause.empty()) return {{FindingId::kHoldingBack, head + ": " + wait.cause, wait.fix}};
  if (with_data.empty()) {
    return {{FindingId::kHoldingBack, head + ": that replica is no longer available",
             fmt::format("start the replica. Without it this node serves the older data after {}",
                         span_text(Recovery::long_wait(p.settings.node_timeout)))}};
  }
  const std::string there = cli_at(p.topology.node(with_data.front()));
  return {
      {FindingId::kHoldingBack,
       fmt::format("{}, so that a replica with the data can take over: {}", head, list_nodes(p, with_data)),
       fmt::format(
           "the failover is automatic once the replicas have loaded their data and most primaries are reachable. If those are stopped for good, and "
           "no other replica has taken over: {} CLUSTER FAILOVER TAKEOVER. Writes that it lacks are lost",
           there)}};
}

Findings no_majority_beside_the_voted_out(const Patient& p) {
  const Nodes primaries(p.voted_out.begin(), p.voted_out.end());
  const Nodes silent = nodes_that(p, [&](NodeIndex, const Node& node) {
    return node.is_flagged() &&
           std::find(primaries.begin(), primaries.end(), node.primary) != primaries.end();
  });
  std::string cure =
      "fix the network and start the nodes that are down; writes resume once all replicas of that primary "
      "answer, or most of the other primaries do";
  if (!silent.empty())
    cure += fmt::format(
        ". Only after checking on its host that a replica is stopped for good, because the writes that it has acknowledged are lost: {}",
        forget_all(p, silent));
  return {{FindingId::kNoWriteLease,
           fmt::format("writes to this primary are blocked: a replica of {} received votes and may have been "
                       "promoted across a partition, and the other reachable primaries are not a majority",
                       list_nodes(p, primaries)),
           std::move(cure)}};
}

Findings no_write_lease(const Patient& p) {
  if (!p.topology.self().is_voter() || p.write_lease_end > p.now || p.holding_back) return {};
  if (!p.voted_out.empty()) return no_majority_beside_the_voted_out(p);
  return {
      {FindingId::kNoWriteLease,
       "writes to this primary are blocked because a replica may have replaced it: most primaries have not "
       "answered recently, or some of its replicas have not answered since",
       "fix the network or the stalled process, and start replicas that are down. Writes resume once a "
       "majority and all replicas answer; the wait for replicas lasts at most the node timeout plus 5 s"}};
}

Findings equal_epochs(const Patient& p) {
  std::map<Epoch, Nodes> by_epoch;
  p.topology.for_each_node([&](NodeIndex index, const Node& node) {
    if (node.is_voter() && !node.has_failed()) by_epoch[node.config_epoch].push_back(index);
  });
  Findings found;
  for (const auto& [epoch, nodes] : by_epoch) {
    if (nodes.size() < 2) continue;
    found.push_back(
        {FindingId::kEqualEpochs,
         fmt::format("{} have the same config epoch {}: conflicting slot claims cannot be resolved",
                     list_nodes(p, nodes), epoch.value),
         fmt::format(
             "this resolves itself once they can communicate; otherwise {} CLUSTER BUMPEPOCH, on that node only. "
             "Any other node that claims one of its slots then deletes the keys in that slot",
             cli_at(p.topology.node(nodes.front())))});
  }
  return found;
}

Findings deferred_forgets(const Patient& p) {
  Findings found;
  p.topology.for_each_node([&](NodeIndex index, const Node& node) {
    const auto& deadline = p.health.at(index).forget_deadline;
    if (!deadline || (p.quorum != nullptr && !node.is_voter())) return;
    found.push_back({FindingId::kForgetDeferred,
                     fmt::format("CLUSTER FORGET of {} waits for a replica to take over its {} slots",
                                 name_node(node), node.slot_count),
                     fmt::format("none: the node is forgotten after the failover, or in {} at the latest",
                                 span_text(std::max<nanoseconds>(*deadline - p.now, {})))});
  });
  return found;
}

Findings too_few_primaries(const Patient& p) {
  const std::size_t voters = p.topology.voter_count();
  if (p.quorum != nullptr || p.topology.node_count() == 1 || voters == 0 || voters >= kFewestPrimaries)
    return {};
  return {
      {FindingId::kTooFewPrimaries,
       fmt::format("{} with slots: if one fails, no majority is left, so automatic failover is impossible",
                   voters == 1 ? "only one primary" : "only two primaries"),
       fmt::format(
           "redis-cli --cluster add-node <new node> {}, then redis-cli --cluster rebalance {} "
           "--cluster-use-empty-masters. Or let the replicas vote: set sync-replication yes and cluster-quorum nodes on every node, of which there must be at least three",
           own_address(p), own_address(p))}};
}

Findings failed_nodes_known(const Patient& p) {
  const Nodes failed = nodes_that(p, [&](NodeIndex index, const Node& n) {
    return n.has_failed() && n.slot_count == 0 && is_settled(n) && !is_heard(p, index);
  });
  if (failed.empty()) return {};
  return {{FindingId::kFailedNodeKnown, fmt::format("failed nodes still listed: {}", list_nodes(p, failed)),
           fmt::format("start them again, because forgetting a node gives up its copy of the data; {}: {}",
                       failed.size() == 1 ? "if it is gone for good" : "for those that are gone for good",
                       forget_all(p, failed)),
           ids_of(p.topology, failed)}};
}

Findings low_node_timeout(const Patient& p) {
  if (p.settings.node_timeout >= kLowNodeTimeout) return {};
  return {
      {FindingId::kNodeTimeoutLow,
       fmt::format(
           "cluster-node-timeout is {} ms: a slow command or a machine stall that long triggers a failover",
           p.settings.node_timeout.count()),
       "on every node: CONFIG SET cluster-node-timeout 2000, then CONFIG REWRITE"}};
}

}  // namespace

Findings examine_service(const Patient& patient) {
  constexpr Examination kExaminations[] = {
      state_fail,        minority,           cluster_not_formed, slots_without_owner,
      failed_primaries,  holding_back,       no_write_lease,     equal_epochs,
      too_few_primaries, failed_nodes_known, low_node_timeout,   deferred_forgets,
  };
  return collect(kExaminations, patient);
}

}  // namespace skein::doctor
