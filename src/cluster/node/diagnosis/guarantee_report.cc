// The part of SyncReport that says whether a single fault can lose an acknowledged write, and what prevents
// that guarantee.
#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>

#include <skein/cluster/node/types/names.h>

#include "diagnosis/sync_report.h"

namespace skein {

std::string_view name_of(insync::Guarantee state) {
  using enum insync::Guarantee;
  switch (state) {
    case kUnknown: break;
    case kHolds: return "holds";
    case kOneHost: return "one-host";
    case kTurnedOff: return "turned-off";
    case kNoReplica: return "no-replica";
    case kStarting: return "starting";
    case kReplicaOut: return "replica-out";
    case kNoPrimary: return "no-primary";
    case kRedisNode: return "redis-node";
    case kAsynchronousReplica: return "asynchronous-replica";
    case kWritableReplica: return "writable-replica";
    case kFarReplica: return "far-replica";
  }
  return "unknown";
}

namespace member {

namespace {

// A start is reported when it has taken this long, not counting the replicas' full syncs.
constexpr int kSecondsUntilSlowStart = 10;
// An objection is logged when it has lasted this long, so that a change of settings on several nodes is not.
constexpr int kSecondsUntilObjectionLog = 3;

// Returns a clause that follows "because". `nodes` names the nodes that prevent the guarantee.
std::string explain_guarantee(insync::Guarantee state, std::string_view nodes) {
  using enum insync::Guarantee;
  switch (state) {
    case kUnknown: break;
    case kHolds: return "a replica on another host is in sync";
    case kOneHost: return "only replicas on the primary's host are in sync";
    case kNoReplica: return "the primary has no replica";
    case kStarting:
      return nodes.empty() ? "synchronous replication has not started yet"
                           : fmt::format("synchronous replication waits for {} to sync or to answer", nodes);
    case kReplicaOut:
      return nodes.empty() ? "no replica is in sync" : fmt::format("replica {} is not in sync", nodes);
    case kNoPrimary: return "the primary is down, is recovering or has lost its write lease";
    case kRedisNode: return fmt::format("Redis or Valkey runs on {}", nodes);
    case kTurnedOff:
    case kAsynchronousReplica:
      return fmt::format("sync-replication is no, which is the default of Skein 0.4.0, on {}", nodes);
    case kWritableReplica: return fmt::format("a replica accepts writes or evicts keys by itself: {}", nodes);
    case kFarReplica: return fmt::format("a replica takes over 10 ms to answer its primary: {}", nodes);
  }
  return "its state is unknown";
}

std::string advise_on_guarantee(insync::Guarantee state, std::string_view nodes) {
  using enum insync::Guarantee;
  constexpr std::string_view kExclude = "CONFIG SET cluster-replica-no-failover yes and CONFIG REWRITE";
  constexpr std::string_view kAfterExclusion =
      "Such a replica stays asynchronous and is not promoted automatically, so its shard needs another one. "
      "To keep the whole shard asynchronous, set sync-replication no on its nodes";
  std::string enable = fmt::format(
      "Upgrade {}, or run CONFIG SET sync-replication auto and CONFIG REWRITE there. A shard becomes synchronous by itself once its primary and replicas have that value",
      nodes);
  switch (state) {
    case kRedisNode:
      return fmt::format(
          "Replace {} with this release of Skein. A shard becomes synchronous by itself once all primaries run Skein, and so do its replicas that lack cluster-replica-no-failover yes",
          nodes);
    case kTurnedOff: return enable;
    case kAsynchronousReplica:
      return fmt::format("{}. Or run {} there. {}", enable, kExclude, kAfterExclusion);
    case kWritableReplica:
      return fmt::format(
          "Run CONFIG SET replica-read-only yes replica-ignore-maxmemory yes and CONFIG REWRITE on {}. A full sync then discards what clients have written to the replica itself. Or run {} there. {}",
          nodes, kExclude, kAfterExclusion);
    case kFarReplica: return fmt::format("Run {} on {}. {}", kExclude, nodes, kAfterExclusion);
    default: break;
  }
  return fmt::format(
      "Check the log and CLUSTER DOCTOR on {}. The shard becomes synchronous by itself once a replica has synced, and its primary has heard from its replicas and the other primaries",
      nodes);
}

}  // namespace

insync::GuaranteeStatus SyncReport::guarantee_of(NodeIndex node) const {
  using enum insync::Guarantee;
  // A group's witness has no shard of its own.
  if (settings_.is_group() && topology_.node(node).is_witness && !topology_.owner(Slot{}).is_none())
    node = topology_.owner(Slot{});
  insync::GuaranteeStatus status = uses_.guarantees.of_shard(node, shared_.last_tick);
  const NodeIndex primary = topology_.node(node).is_primary() ? node : topology_.node(node).primary;
  if ((status.state == kTurnedOff || status.state == kNoPrimary) && !primary.is_none())
    status.node = topology_.node(primary).id;
  return status;
}

ShardGuarantee SyncReport::describe_guarantee(NodeIndex primary) const {
  const insync::GuaranteeStatus status = guarantee_of(primary);
  return {.primary = topology_.node(primary).id,
          .primary_name = name_node(topology_.node(primary)),
          .status = status,
          .reason = explain_guarantee(status.state, status.node ? name(*status.node) : "")};
}

std::vector<ShardGuarantee> SyncReport::guarantees() const {
  std::vector<ShardGuarantee> all;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (node.is_voter()) all.push_back(describe_guarantee(index));
  });
  return all;
}

// For another shard, this applies the test of SyncPolicy to what the shard's nodes have reported.
bool SyncReport::is_automatic(NodeIndex primary, std::span<const NodeIndex> replicas) const {
  if (primary == kSelf || primary == self().primary) return uses_.policy.is_automatic();
  if (uses_.records.holds_claims()) return false;
  bool has_auto = false;
  bool has_yes = false;
  const auto add = [&](NodeIndex index) {
    const PeerReports::Peer& peer = uses_.reports.peer(topology_.node(index).id);
    has_auto = has_auto || peer.automatic.is_auto;
    has_yes = has_yes || (peer.status && peer.status->is_enabled);
  };
  add(primary);
  std::ranges::for_each(replicas, add);
  return has_auto && !has_yes;
}

bool SyncReport::may_end_series(const insync::Record& record) const {
  const NodeIndex primary = topology_.find(record.primary().node);
  if (record.members.size() > 1) return false;
  if (&record == uses_.records.record()) return uses_.policy.is_automatic();
  return !primary.is_none() && is_automatic(primary, topology_.replicas_of(primary));
}

bool SyncReport::is_switching() const {
  constexpr seconds kReconnectTime{3};
  return switched_at_ && primary_at_switch_ == self().primary &&
         shared_.last_tick - *switched_at_ < kReconnectTime;
}

// Returns whether the operator probably wants the guarantee for this shard, and a node needs a change first.
bool SyncReport::needs_fix(NodeIndex primary, const insync::GuaranteeStatus& status) const {
  using enum insync::Guarantee;
  const NodeIndex index = status.node ? topology_.find(*status.node) : kNoNode;
  if (index.is_none() || topology_.node(index).has_failed()) return false;
  const Node& node = topology_.node(index);
  if (status.state == kStarting) {
    // Once a record has been chosen, kSyncReplicaOut names the replica.
    const insync::Record* record = uses_.records.record();
    return primary == kSelf && seconds_in_state_ >= kSecondsUntilSlowStart &&
           (record == nullptr || record->id.number == 0);
  }
  if (status.state != kTurnedOff && status.state < kRedisNode) return false;
  const std::vector<NodeIndex> replicas = topology_.replicas_of(primary);
  if (replicas.empty()) return false;
  if (status.state != kTurnedOff) return node.is_primary() || !node.flags.has(NodeFlag::kNoFailover);
  // A primary that reports this state itself runs a later release than 0.4.0, so its value was chosen.
  return uses_.reports.peer(node.id).automatic.guarantee.state != kTurnedOff ||
         is_automatic(primary, replicas);
}

Diagnosis SyncReport::describe_asynchronous(insync::Guarantee state, const std::vector<NodeId>& primaries,
                                            const std::vector<NodeId>& nodes) const {
  using enum insync::Guarantee;
  return {
      FindingId::kSyncNotActive,
      fmt::format(
          "Replication is asynchronous in the shard{} of {}, so a failover can lose acknowledged writes. That is because {}",
          primaries.size() > 1 ? "s" : "", names(primaries), explain_guarantee(state, names(nodes))),
      advise_on_guarantee(state, names(nodes)), nodes,
      // The other states are normal during a migration or an upgrade.
      state == kWritableReplica || state == kFarReplica ? Severity::kWarning : Severity::kNotice};
}

std::vector<Diagnosis> SyncReport::find_asynchronous_shards() const {
  if (settings_.sync_replication != SyncMode::kAuto || !uses_.policy.is_automatic()) return {};
  struct Affected {
    std::vector<NodeId> primaries;
    std::vector<NodeId> nodes;
  };
  std::map<insync::Guarantee, Affected> by_state;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (!node.is_voter()) return;
    const insync::GuaranteeStatus status = guarantee_of(index);
    if (!status.node || !needs_fix(index, status)) return;
    Affected& affected = by_state[status.state];
    affected.primaries.push_back(node.id);
    if (!std::ranges::contains(affected.nodes, *status.node)) affected.nodes.push_back(*status.node);
  });
  Findings found;
  for (const auto& [state, affected] : by_state)
    found.push_back(describe_asynchronous(state, affected.primaries, affected.nodes));
  return found;
}

void SyncReport::log_guarantee() {
  using enum insync::Guarantee;
  const insync::GuaranteeStatus status = guarantee_of(kSelf);
  const bool is_progressing =
      status.state == kStarting && (data_.replicas_syncing > 0 || shared_.state != ClusterState::kOk);
  const bool is_same = std::exchange(seen_guarantee_, status) == status;
  seconds_in_state_ =
      is_same && !is_progressing ? std::min(seconds_in_state_ + 1, kSecondsUntilSlowStart) : 0;
  if (status.holds()) logged_guarantee_ = {};
  if (settings_.sync_replication != SyncMode::kAuto || !uses_.policy.is_automatic() || !status.node ||
      status == logged_guarantee_ || seconds_in_state_ < kSecondsUntilObjectionLog)
    return;
  const NodeIndex primary = self().primary.is_none() ? kSelf : self().primary;
  const bool is_fixable = needs_fix(primary, status);
  // Otherwise the shard may have only replicas that are meant to be asynchronous, or that have failed.
  if (!is_fixable && (status.state < kRedisNode || primary != kSelf)) return;
  logged_guarantee_ = status;
  const Diagnosis found = describe_asynchronous(status.state, {topology_.node(primary).id}, {*status.node});
  log(is_fixable && found.severity == Severity::kWarning ? EventLevel::kWarning : EventLevel::kNotice,
      fmt::format("{}. Fix: {}", found.text,
                  is_fixable
                      ? found.cure
                      : "Add a read-only replica with sync-replication auto, within 10 ms of this node"));
}

}  // namespace member

}  // namespace skein
