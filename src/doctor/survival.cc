#include <skein/doctor/survival.h>

#include <fmt/format.h>

namespace skein {

namespace {

std::string describe_writes(const Safeguards& node, const LossPrediction& loss) {
  if (loss.outcome == HostLoss::kSurvived) return "with every acknowledged write";
  if (loss.outcome == HostLoss::kSurvivedWhileInSync) {
    return fmt::format(
        "with every acknowledged write, as long as each primary has a replica in sync on another host (three "
        "copies on three hosts with {}min-sync-replicas 1 would need no such condition)",
        node.is_synchronous ? "" : "sync-replication yes and ");
  }
  if (!loss.reason.empty()) return "but can lose the latest writes, because " + loss.reason;
  return "but can lose the latest writes (sync-replication yes on every node would keep them)";
}

LossPrediction predict_best(const Safeguards& node) {
  if (node.is_synchronous) return {node.needs_replica ? HostLoss::kSurvived : HostLoss::kSurvivedWhileInSync};
  if (!node.is_automatic) return {HostLoss::kLosesWrites};
  if (!node.prevents_sync) return {HostLoss::kSurvivedWhileInSync};
  return {.outcome = HostLoss::kLosesWrites,
          .reason =
              "a replica that accepts writes or evicts keys by itself keeps its shard asynchronous "
              "(replica-read-only yes and replica-ignore-maxmemory yes would keep them)"};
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

std::string describe_loss(const Safeguards& safeguards, const LossPrediction& loss) {
  if (safeguards.kind == Safeguards::Kind::kStandalone) {
    return "This server survives the loss of its host only if Sentinel or an operator promotes a replica, which can "
           "lack the latest writes (a replica group, with group-name and cluster-seeds, would keep them)";
  }
  const std::string_view kind = safeguards.kind == Safeguards::Kind::kGroup ? "group" : "cluster";
  const std::string_view unit = loss.is_zone ? "zone" : "host";
  const std::string_view on = loss.is_zone ? "in" : "on";
  const auto survives = [&](const LossPrediction& prediction) {
    return fmt::format("{} survives the loss of any one {}, {}", kind, unit,
                       describe_writes(safeguards, prediction));
  };
  const auto stops = [&](std::string_view reason, std::string_view fix) {
    return fmt::format("The loss of one {} can stop this {}, because {} ({})", unit, kind, reason, fix);
  };
  switch (loss.outcome) {
    case HostLoss::kUnknown:
      return "If its copies and votes are spread over three or more hosts, this " +
             survives(predict_best(safeguards));
    case HostLoss::kSurvived:
    case HostLoss::kSurvivedWhileInSync:
    case HostLoss::kLosesWrites: return "This " + survives(loss);
    case HostLoss::kNoRestart:
      return fmt::format(
          "This {} would not recover from the loss of one {}, because {} would not restart with its data (see CLUSTER DOCTOR there)",
          kind, unit, loss.node);
    case HostLoss::kTooFewReplicas:
      return stops("too few replicas would remain",
                   "repair or add one, or lower min-sync-replicas or min-replicas-to-write");
    case HostLoss::kNoQuorum:
      return stops("too few votes would remain",
                   safeguards.replicas_vote
                       ? fmt::format("add a node with cluster-witness yes {} another {}", on, unit)
                       : fmt::format("spread the primaries over three {}s, or use {}cluster-quorum nodes",
                                     unit, safeguards.is_synchronous ? "" : "sync-replication yes with "));
    case HostLoss::kObstacle:
      return stops(fmt::format("{} is not fit to take over: {}", loss.node, describe(loss.obstacle).cause),
                   describe(loss.obstacle).fix);
    case HostLoss::kNoCopy:
      return stops(fmt::format("a primary has no replica {} another {} that could take over", on, unit),
                   "add one there, or check replica-priority and cluster-replica-no-failover");
    case HostLoss::kOneHost:
      return stops(fmt::format("all its running nodes are {} that {}", on, unit),
                   fmt::format("spread them over three {}s", unit));
    case HostLoss::kNodeAway:
      return fmt::format("The loss of another {} can stop this {} while {} is unreachable (bring it back)",
                         unit, kind, loss.node);
    case HostLoss::kNotServing: break;
  }
  return fmt::format("This {} is not serving all keys now, as far as this node can see", kind);
}

std::string describe_survival(const Safeguards& safeguards, const LossPrediction& loss) {
  return fmt::format("{}. {}.", describe_loss(safeguards, loss), describe_restart(safeguards));
}

}  // namespace skein
