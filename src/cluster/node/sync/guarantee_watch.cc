#include "sync/guarantee_watch.h"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include <skein/cluster/gossip/hosts.h>

namespace skein::member {

void GuaranteeWatch::on_tick(MonoTime now) {
  uses_.reports.own().guarantee = self().is_primary() ? of_own_shard(now) : insync::GuaranteeStatus{};
}

insync::GuaranteeStatus GuaranteeWatch::of_shard(NodeIndex node, MonoTime now) const {
  const NodeIndex primary = topology_.node(node).is_primary() ? node : topology_.node(node).primary;
  if (primary.is_none()) return {insync::Guarantee::kNoPrimary};
  return primary == kSelf ? of_own_shard(now) : of_other_primary(primary);
}

// Only the shard's own primary knows whether a listed replica is keeping up.
insync::Guarantee GuaranteeWatch::of_members(const insync::Record& record) const {
  using enum insync::Guarantee;
  const NodeIndex primary = topology_.find(record.primary().node);
  if (primary.is_none()) return kNoPrimary;
  const HostNames hosts(topology_, health_);
  // The first chosen record may precede the replicas' reconnection.
  const bool is_new = record.id.number == 0 || (record.id.number == 1 && record.members.size() == 1);
  insync::Guarantee best = is_new ? kStarting : kReplicaOut;
  for (const insync::Member& member : std::span(record.members).subspan(1)) {
    const NodeIndex index = topology_.find(member.node);
    if (primary == kSelf ? uses_.in_sync.problem_of(member) != InSyncSet::Problem::kNone
                         : conditions_.is_unreachable(member.node))
      continue;
    best = std::min(best, hosts.of(index) == hosts.of(primary) ? kOneHost : kHolds);
  }
  return best;
}

insync::GuaranteeStatus GuaranteeWatch::of_own_shard(MonoTime now) const {
  using enum insync::Guarantee;
  const SyncPolicy& policy = uses_.policy;
  const insync::Record* record = uses_.records.record();
  if (record == nullptr && settings_.sync_replication == SyncMode::kNo) return {kTurnedOff};
  if (record != nullptr && (uses_.records.is_fenced() || !lease_.is_good(now))) return {kNoPrimary};
  const std::vector<NodeIndex> replicas = topology_.replicas_of(kSelf);
  const insync::GuaranteeStatus status{record == nullptr ? kStarting : of_members(*record)};
  if (policy.objection() && !replicas.empty()) return *policy.objection();
  if (status.holds()) return status;
  if (replicas.empty()) return {kNoReplica};
  const auto suitable =
      std::ranges::find_if(replicas, [&](NodeIndex index) { return !policy.find_unsuitability(index); });
  if (suitable == replicas.end())
    return {policy.find_unsuitability(replicas.front()).value_or(kStarting),
            topology_.node(replicas.front()).id};
  if (record != nullptr) return {status.state, topology_.node(*suitable).id};
  const NodeIndex awaited =
      policy.is_automatic() ? policy.find_unanswered_node() : uses_.in_sync.find_unsupported_node();
  if (awaited.is_none()) return {kStarting, topology_.node(*suitable).id};
  return {announced(awaited).is_redis_or_valkey() ? kRedisNode : kStarting, topology_.node(awaited).id};
}

// A primary sends no status if it runs release 0.4.0, or if it has not used synchronous replication.
insync::GuaranteeStatus GuaranteeWatch::of_other_primary(NodeIndex primary) const {
  using enum insync::Guarantee;
  const NodeId& id = topology_.node(primary).id;
  if (conditions_.is_unreachable(id) || !topology_.node(primary).is_primary()) return {kNoPrimary};
  if (announced(primary).is_redis_or_valkey()) return {kRedisNode, id};
  const PeerReports::Peer& peer = std::as_const(uses_.reports).peer(id);
  const insync::GuaranteeStatus& reported = peer.automatic.guarantee;
  if (reported.state != kUnknown && reported.state <= kFarReplica) return reported;
  if (topology_.replicas_of(primary).empty()) return {kNoReplica};
  if (const insync::Record* record = uses_.records.record_of(id)) return {of_members(*record)};
  const bool may_start = peer.status ? peer.status->is_enabled || peer.automatic.is_auto
                                     : settings_.sync_replication != SyncMode::kNo;
  return {may_start ? kStarting : kTurnedOff};
}

}  // namespace skein::member
