#include <skein/doctor/survival.h>

#include <fmt/format.h>

namespace skein {

namespace {

std::string describe_host_loss(const Safeguards& node, HostLoss loss) {
  if (node.kind == Safeguards::Kind::kStandalone) {
    return "This server survives the loss of its host only if Sentinel or an operator promotes a replica, which can "
           "lack the latest writes (a replica group, with group-name and cluster-seeds, would keep them)";
  }
  const std::string_view kind = node.kind == Safeguards::Kind::kGroup ? "group" : "cluster";
  const auto survives = [&](bool keeps_writes) {
    return fmt::format(
        "{} survives the loss of any one host, {}", kind,
        keeps_writes ? "with every acknowledged write"
                     : "but can lose the latest writes (sync-replication yes on every node would keep them)");
  };
  const auto stops = [&](std::string_view reason) {
    return fmt::format("The loss of one host can stop this {}, because {}", kind, reason);
  };
  switch (loss) {
    case HostLoss::kUnknown:
      return "If its copies and votes are spread over three or more hosts, this " +
             survives(node.is_synchronous);
    case HostLoss::kSurvived:
    case HostLoss::kLosesWrites: return "This " + survives(loss == HostLoss::kSurvived);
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

std::string_view describe_restart(const Safeguards& node) {
  using enum Safeguards::Storage;
  if (node.is_cache) {
    return "As a cache (cluster-replace-by-hostname), it heals when new nodes replace lost ones, but loses the keys "
           "that no surviving node has";
  }
  switch (node.storage) {
    case kNone: return "A restart of all processes loses the data (appendonly yes would keep it)";
    case kSnapshots:
      return "A crash of all processes loses the writes since the last snapshot (appendonly yes would keep them)";
    case kAofWithoutFsync:
      return "A restart of all processes keeps the data, but a power loss on all hosts can lose about 30 seconds of "
             "writes (appendfsync always with no-appendfsync-on-rewrite no would keep them)";
    case kAofEverySecond:
      return "A restart of all processes keeps the data, but a power loss on all hosts can lose the last second of "
             "writes (appendfsync always would keep them)";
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
