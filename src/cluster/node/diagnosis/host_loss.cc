#include "host_loss.h"

#include <algorithm>
#include <set>

#include <skein/cluster/gossip/hosts.h>
#include <skein/cluster/gossip/judgement.h>
#include <skein/cluster/node/diagnosis/doctor.h>

#include "diagnosis/sync_report.h"

namespace skein::member {

namespace {

struct KnownState {
  const Knowledge& facts;
  const PeerTables& tables;
  const SyncReport& report;
  PeerConditions conditions{facts, tables};
};

constexpr milliseconds kOverdueAnswer{500};

struct RemainingNodes {
  std::vector<bool> is_up;  // By NodeIndex.
  std::vector<bool> is_on_lost_host;
  std::size_t voters = 0;
};

struct ShardNodes {
  NodeIndex primary;
  std::span<const NodeIndex> replicas;
  const insync::Record* record = nullptr;
  bool is_automatic = false;
  std::string loss_reason{};  // Why the guarantee of `sync-replication auto` is absent, if it is.
};

ShardNodes describe_shard(const KnownState& known, const ShardRecords& records, NodeIndex primary,
                          std::span<const NodeIndex> replicas) {
  ShardNodes shard{primary, replicas, records.record_of(known.facts.topology().node(primary).id),
                   known.report.is_automatic(primary, replicas)};
  // Rule A3: without a replica in sync, an automatic shard fails over as an asynchronous one does.
  if (shard.is_automatic && shard.record != nullptr && shard.record->members.size() == 1)
    shard.record = nullptr;
  if (!shard.is_automatic &&
      (shard.record != nullptr || known.facts.settings.sync_replication != SyncMode::kAuto))
    return shard;
  ShardGuarantee guarantee = known.report.describe_guarantee(primary);
  if (!guarantee.status.holds()) {
    shard.loss_reason = std::move(guarantee.reason);
  } else if (shard.record == nullptr) {
    shard.loss_reason = "this node has not heard yet which replicas are in sync";
  }
  return shard;
}

Obstacle obstacle_in(const KnownState& known, const ShardNodes& shard, NodeIndex replica) {
  const Obstacle obstacle = known.conditions.obstacle_of(replica);
  if (obstacle >= Obstacle::kForbidden) return obstacle;
  const bool is_in_sync = shard.record != nullptr
                              ? shard.record->find(known.facts.topology().node(replica).id) != nullptr
                              : obstacle != Obstacle::kNotInSync;
  return is_in_sync ? Obstacle::kNone : Obstacle::kNotInSync;
}

// Returns why the shard would have no working primary, if so.
std::optional<LossPrediction> predict_succession(const KnownState& known, const RemainingNodes& remaining,
                                                 const ShardNodes& shard) {
  if (remaining.is_up[shard.primary.value]) return std::nullopt;
  const auto blame = [&](NodeIndex index, Obstacle obstacle) {
    return LossPrediction{HostLoss::kObstacle, name_node(known.facts.topology().node(index)), obstacle};
  };
  LossPrediction failure{HostLoss::kNoCopy};
  bool has_successor = false;
  std::size_t promotable = 0;
  for (const NodeIndex index : shard.replicas) {
    const Obstacle obstacle = obstacle_in(known, shard, index);
    if (obstacle == Obstacle::kForbidden) continue;
    ++promotable;
    if (!remaining.is_up[index.value]) continue;
    // An asynchronous replica wins in spite of its flaw if it has the newest data.
    if (is_flaw(obstacle) && shard.record == nullptr) return blame(index, obstacle);
    if (obstacle != Obstacle::kNone) failure = blame(index, obstacle);
    has_successor = has_successor || obstacle == Obstacle::kNone;
  }
  if (!has_successor) return failure;
  // After this failover, or just a restart, the shard would not survive the next one.
  if (promotable == 1 && known.conditions.obstacle_of(shard.primary) == Obstacle::kForbidden)
    return blame(shard.primary, Obstacle::kForbidden);
  return std::nullopt;
}

LossPrediction predict_for_shard(const KnownState& known, const RemainingNodes& remaining,
                                 const ShardNodes& shard) {
  if (auto failure = predict_succession(known, remaining, shard)) return std::move(*failure);
  const Topology& topology = known.facts.topology();
  const insync::Record* const record = shard.record;
  const auto can_vote = [&](const NodeId& id) {
    const NodeIndex index = topology.find(id);
    return !index.is_none() && remaining.is_up[index.value];
  };
  // Rule A5: the primary of an automatic shard replaces its lost acceptors.
  const bool needs_acceptors =
      record != nullptr && !(shard.is_automatic && remaining.is_up[shard.primary.value]);
  if ((needs_acceptors && !record->is_quorum(can_vote)) ||
      (failover_mode(record) != FailoverMode::kRecord && 2 * remaining.voters <= topology.voter_count()))
    return {HostLoss::kNoQuorum};
  const auto synced = std::ranges::count_if(shard.replicas, [&](NodeIndex index) {
    const bool is_member = record != nullptr && record->find(topology.node(index).id) != nullptr;
    // min-replicas-to-write also counts the asynchronous replicas of an automatic shard.
    return remaining.is_up[index.value] &&
           (is_member || ((record == nullptr || shard.is_automatic) &&
                          known.conditions.obstacle_of(index) != Obstacle::kNotInSync));
  });
  const std::size_t copies =
      static_cast<std::size_t>(synced) + (remaining.is_up[shard.primary.value] ? 1 : 0);
  if (copies <= known.facts.settings.min_replicas_for_writes()) return {HostLoss::kTooFewReplicas};
  if (record == nullptr || !shard.loss_reason.empty())
    return {.outcome = HostLoss::kLosesWrites, .reason = shard.loss_reason};
  if (shard.is_automatic) return {HostLoss::kSurvivedWhileInSync};
  // A primary goes on without its replicas on other hosts if those on its own satisfy min-sync-replicas.
  const auto beside_primary = std::ranges::count_if(shard.replicas, [&](NodeIndex index) {
    return remaining.is_on_lost_host[index.value];
  });
  const bool may_be_alone =
      remaining.is_on_lost_host[shard.primary.value] &&
      static_cast<std::size_t>(beside_primary) >= known.facts.settings.min_replicas_in_sync();
  return {may_be_alone ? HostLoss::kSurvivedWhileInSync : HostLoss::kSurvived};
}

LossPrediction predict_for_running(const KnownState& known, const ShardRecords& records,
                                   std::span<const NodeIndex> running, bool of_zone) {
  const Topology& topology = known.facts.topology();
  const HostNames names(topology, known.tables.health);
  const auto domain_of = [&](NodeIndex index) { return of_zone ? names.zone_of(index) : names.of(index); };
  std::set<std::string_view> domains;
  for (const NodeIndex index : running) domains.insert(domain_of(index));
  if (domains.size() == 1) return {HostLoss::kOneHost};

  const auto replicas = topology.replicas_of_each();
  std::vector<ShardNodes> shards;
  topology.for_each_node([&](NodeIndex index, const Node& node) {
    if (node.is_voter()) shards.push_back(describe_shard(known, records, index, replicas[index.value]));
  });
  LossPrediction worst{HostLoss::kSurvived};
  for (const std::string_view lost : domains) {
    const auto consider = [&](LossPrediction prediction) {
      if (prediction.outcome <= worst.outcome) return;
      worst = std::move(prediction);
      worst.lost = lost;
    };
    RemainingNodes remaining{std::vector<bool>(topology.index_limit()),
                             std::vector<bool>(topology.index_limit())};
    for (const NodeIndex index : running) {
      const bool is_lost = domain_of(index) == lost;
      remaining.is_on_lost_host[index.value] = is_lost;
      remaining.is_up[index.value] = !is_lost;
      remaining.voters += !is_lost && topology.node(index).is_voter() ? 1 : 0;
      if (is_lost && known.tables.health.announced(index).fitness.would_not_restart)
        consider({HostLoss::kNoRestart, name_node(topology.node(index))});
    }
    for (const ShardNodes& shard : shards) consider(predict_for_shard(known, remaining, shard));
  }
  return worst;
}

}  // namespace

LossPrediction predict_loss(const Knowledge& facts, const PeerTables& tables, const ShardRecords& records,
                            const SyncReport& report, bool of_zone) {
  const KnownState known{facts, tables, report};
  const Topology& topology = known.facts.topology();
  bool is_serving = known.facts.state == ClusterState::kOk && topology.census().failed_owners == 0;
  std::vector<NodeIndex> running;
  NodeIndex away = kNoNode;
  topology.for_each_node([&](NodeIndex index, const Node& node) {
    if (node.in_handshake()) return;
    const NodeHealth& heard = known.tables.health.at(index);
    if (node.is_voter() && !known.tables.health.announced(index).outage.empty()) is_serving = false;
    const bool is_up =
        !known.conditions.is_unreachable(node.id) && !known.tables.links[index.value].out_failing_since;
    if (is_up) running.push_back(index);
    if (!is_up || (index != kSelf && is_silent(heard, known.facts.last_tick, kOverdueAnswer))) away = index;
  });
  LossPrediction prediction = is_serving ? predict_for_running(known, records, running, of_zone)
                                         : LossPrediction{HostLoss::kNotServing};
  const bool is_flawed = prediction.outcome == HostLoss::kNoRestart || is_flaw(prediction.obstacle);
  if (is_serving && !prediction.is_survived() && !is_flawed && !away.is_none())
    prediction = {HostLoss::kNodeAway, name_node(topology.node(away))};
  prediction.is_zone = of_zone;
  return prediction;
}

}  // namespace skein::member
