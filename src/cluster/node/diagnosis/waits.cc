// Explains why a recovery or an exchange of replicas is waiting, and what the operator can do.
#include <fmt/format.h>

#include "examination.h"
#include "placement/replica_exchange.h"
#include "restart_guard/restart_guard.h"
#include "state/decisions.h"

namespace skein {

WaitText describe_wait(const RecoveryDecision& decision, std::string_view awaited_name) {
  const std::string otherwise =
      decision.limit
          ? fmt::format(". Otherwise the shard continues without it after {} ms", decision.limit->count())
          : "";
  switch (decision.wait) {
    case RecoveryWait::kNone: break;
    case RecoveryWait::kSilentNode:
      return {fmt::format("{} may have the newest data, but does not answer", awaited_name),
              fmt::format("Bring back {}{}", awaited_name, otherwise)};
    case RecoveryWait::kSyncRequester:
      return {fmt::format(
                  "a replica with newer data has requested a sync, but {} does not answer on the cluster bus",
                  awaited_name),
              fmt::format("Check the cluster bus port of {}{}", awaited_name, otherwise)};
    case RecoveryWait::kReport:
      return {fmt::format("{} may have the newest data, but has not reported its version yet", awaited_name),
              fmt::format("Check the network and the disks of the shard's nodes{}", otherwise)};
    case RecoveryWait::kLoad:
      return {fmt::format("{} may have the newest data, and is still loading it", awaited_name),
              fmt::format("Wait until {} has loaded its data", awaited_name)};
    case RecoveryWait::kMember:
      return {fmt::format("the newest acknowledged writes may exist only on {}, which cannot be reached",
                          awaited_name),
              fmt::format("Bring back {}{}", awaited_name, otherwise)};
  }
  return {};
}

namespace member {

std::string Examination::name_of(const NodeId& node) const {
  const NodeIndex index = topology_.find(node);
  return index.is_none() ? node.str() : name_node(topology_.node(index));
}

WaitText Examination::describe_recovery() const {
  const RecoveryDecision* const decision = uses_.guard.awaited_recovery();
  if (decision == nullptr) return {};
  WaitText text = describe_wait(*decision, name_of(decision->awaited));
  if (decision->wait == RecoveryWait::kLoad) text.fix += ". To serve without that data, stop the replica";
  return text;
}

void Examination::log_recovery(Now now) {
  const auto reminder = uses_.guard.take_reminder();
  if (!reminder) return;
  const RecoveryDecision& decision = *reminder;
  const WaitText wait = describe_recovery();
  std::string text = fmt::format("Refusing clients after a restart, because {}. {}", wait.cause, wait.fix);
  if (decision.wait == RecoveryWait::kLoad) {
    text =
        "A replica is still loading data that may be newer than this node's. Refusing clients until it has finished. " +
        wait.fix;
  } else if (decision.wait == RecoveryWait::kNone) {
    text = fmt::format(
        "This node has lost data and is still refusing clients: replica {} has the data but has not taken over. Check its log. If no other node has taken over, run CLUSTER FAILOVER TAKEOVER there to promote it, which loses the writes that it lacks, or CLUSTER RESET to discard the data",
        name_of(decision.winner));
  } else if (!reaches_majority()) {
    text =
        "This node has restarted and is still refusing clients: too few primaries are reachable to determine whether it was replaced. Start the other primaries";
  }
  uses_.decisions.decide(EventLevel::kWarning, "kHoldBack", std::move(text), now);
}

std::string Examination::advise_exchange() const {
  using State = ExchangeStatus::State;
  const ReplicaExchange::Obstacle& obstacle = uses_.exchange.obstacle();
  if (!uses_.exchange.is_on()) return {};
  if (const NodeIndex index = obstacle.node.is_none() ? kNoNode : topology_.find(obstacle.node);
      !index.is_none()) {
    const std::string name = name_node(topology_.node(index));
    if (obstacle.state == State::kOff)
      return fmt::format("set cluster-replica-exchange yes on {} too, which needs Skein", name);
    return fmt::format(
        "the exchange of replicas waits for {}, which is {}. If that lasts, run CLUSTER DOCTOR there", name,
        obstacle.state == State::kStopping ? "unreachable or shutting down"
        : obstacle.state == State::kBusy   ? "migrating slots, failing over or unable to serve"
                                           : "in a shard whose replicas are not all in sync");
  }
  using replica_exchange::Verdict;
  std::string_view reason;
  switch (uses_.exchange.verdict()) {
    case Verdict::kMove:
      return fmt::format("wait: replicas are exchanged once the cluster has been stable for {} s",
                         ReplicaExchange::kStableBeforeExchange.count());
    case Verdict::kBalanced: reason = "the shard has a replica with cluster-replica-no-failover yes"; break;
    case Verdict::kNoPartner: reason = "that would put another shard on one host"; break;
    case Verdict::kReplicaIsNeeded:
      reason =
          "the primary must keep its replicas, for min-sync-replicas or min-replicas-to-write, or after a failed exchange";
      break;
    case Verdict::kOtherShardHasOneCopy: reason = "another shard has no replica"; break;
  }
  return fmt::format(
      "move one of the shard's nodes to another host, or add a replica there. Replicas are not exchanged, because {}",
      reason);
}

}  // namespace member

}  // namespace skein
