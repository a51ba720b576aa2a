#include <skein/doctor/survival.h>

#include <fmt/format.h>

namespace skein {

namespace {

std::string_view describe_writes(HostLoss outcome) {
  if (outcome == HostLoss::kSurvived) return "with every acknowledged write";
  if (outcome == HostLoss::kSurvivedWhileInSync) {
    return "with every acknowledged write, as long as each primary has a replica in sync on another host (three "
           "copies on three hosts with min-sync-replicas 1 would need no such condition)";
  }
  return "but can lose the latest writes (sync-replication yes on every node would keep them)";
}

HostLoss best_outcome(const Safeguards& node) {
  if (!node.is_synchronous) return HostLoss::kLosesWrites;
  return node.needs_replica ? HostLoss::kSurvived : HostLoss::kSurvivedWhileInSync;
}

std::string describe_host_loss(const Safeguards& node, HostLoss loss) {
  if (node.kind == Safeguards::Kind::kStandalone) {
    return "This server survives the loss of its host only if Sentinel or an operator promotes a replica, which can "
           "lack the latest writes (a replica group, with group-name and cluster-seeds, would keep them)";
  }
  const std::string_view kind = node.kind == Safeguards::Kind::kGroup ? "group" : "cluster";
  const auto survives = [&](HostLoss outcome) {
    return fmt::format("{} survives the loss of any one host, {}", kind, describe_writes(outcome));
  };
  const auto stops = [&](std::string_view reason) {
    return fmt::format("The loss of one host can stop this {}, because {}", kind, reason);
  };
  switch (loss) {
    case HostLoss::kUnknown:
      return "If its copies and votes are spread over three or more hosts, this " +
             survives(best_outcome(node));
    case HostLoss::kSurvived:
    case HostLoss::kSurvivedWhileInSync:
    case HostLoss::kLosesWrites: return "This " + survives(loss);
    case HostLoss::kTooFewReplicas:
      return stops(
          "too few replicas would remain (repair or add one, or lower min-sync-replicas or min-replicas-to-write)");
    case HostLoss::kNoQuorum:
      return stops(
          node.replicas_vote
              ? "too few votes would remain (add a node with cluster-witness yes on another host)"
              : "too few votes would remain (spread the primaries over three hosts, or use cluster-quorum nodes)");
    case HostLoss::kNoCopy:
      return stops(
          "a primary has no replica on another host that could take over (add one there, or check replica-priority and cluster-replica-no-failover)");
    case HostLoss::kOneHost:
      return stops("all its running nodes are on that host (spread them over three hosts)");
    case HostLoss::kNotServing: break;
  }
  return fmt::format("This {} is not serving all keys now, as far as this node can see", kind);
}

std::string describe_restart(const Safeguards& node) {
  using enum Safeguards::Storage;
  const auto power_loss = [&](std::string_view writes, std::string_view fix) {
    return fmt::format(
        "A restart of all processes keeps the data, but a power loss on {} can lose {} of writes ({} would keep them)",
        node.kind == Safeguards::Kind::kCluster ? "the hosts of one shard, which may be only two,"
                                                : "the hosts that hold the data",
        writes, fix);
  };
  if (node.is_cache) {
    return "As a cache (cluster-replace-by-hostname), it heals when new nodes replace lost ones, but loses the keys "
           "that no surviving node has";
  }
  switch (node.storage) {
    case kNone: return "A restart of all processes loses the data (appendonly yes would keep it)";
    case kSnapshots:
      return "A crash of all processes loses the writes since the last snapshot (appendonly yes would keep them)";
    case kAofWithoutFsync:
      return power_loss("about 30 seconds", "appendfsync always with no-appendfsync-on-rewrite no");
    case kAofEverySecond: return power_loss("the last second", "appendfsync always");
    case kAofAlways:
      return "A power loss on all hosts keeps the data, but the loss of all disks needs a backup";
    case kWitness: break;
  }
  return "Ask a data node what a restart would keep, because a witness has no data";
}

}  // namespace

std::string describe_survival(const Safeguards& safeguards, HostLoss loss) {
  return fmt::format("{}. {}.", describe_host_loss(safeguards, loss), describe_restart(safeguards));
}

}  // namespace skein
