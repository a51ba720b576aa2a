// What a primary's replicas and a replica's primary have to do with clients here. In a cluster the member
// looks at both with more knowledge (skein/cluster/node/doctor.h), so that only what refuses clients is told
// of them.
#include <fmt/format.h>

#include "checks.h"

namespace skein::doctor {

namespace {

std::optional<Complaint> too_few_replicas(const NodeCondition& node) {
  if (node.replicas_wanted == 0) return std::nullopt;
  return Complaint{
      fmt::format("writes are refused (NOREPLICAS): {} replicas are in sync, min-replicas-to-write wants {}",
                  node.replicas_in_sync, node.replicas_wanted),
      "start replicas, or see INFO replication and the logs for why they are not in sync; CONFIG SET "
      "min-replicas-to-write 0 serves writes meanwhile"};
}

std::optional<Complaint> resigned(const NodeCondition& node) {
  if (!node.resigned_for) return std::nullopt;
  return Complaint{
      fmt::format(
          "writes are refused (READONLY) for {} ms at most: this primary has asked a Sentinel for a failover",
          node.resigned_for->count()),
      "none: the Sentinels make it a replica. If they name it as the primary, REPLICAOF NO ONE serves writes at once"};
}

std::optional<Complaint> stale_reads_refused(const NodeCondition& node) {
  if (!node.lost_primary || !node.lost_primary->refuses_reads) return std::nullopt;
  return Complaint{fmt::format("clients are refused (MASTERDOWN): this replica has no link to its primary {}",
                               node.lost_primary->address),
                   "start the primary, or see INFO replication for why the link is down; CONFIG SET "
                   "replica-serve-stale-data yes serves what there is"};
}

std::optional<Complaint> primary_lost(const NodeCondition& node) {
  if (node.in_cluster || !node.lost_primary) return std::nullopt;
  const auto& lost = *node.lost_primary;
  // A copy that comes is what a new replica is to have; one that comes again and again in vain is not.
  if (lost.is_copying && lost.trouble.empty()) return std::nullopt;
  std::string text = fmt::format("this replica has no link to its primary {}", lost.address);
  text += lost.down_seconds < 0 ? ", and has not had its data yet: do not promote it"
                                : fmt::format(", for {} s", lost.down_seconds);
  if (!lost.trouble.empty()) text += fmt::format("; its last full sync was in vain: {}", lost.trouble);
  std::string cure =
      lost.trouble.empty()
          ? "see that the primary runs, that its port is open, and that masterauth here fits its requirepass; the log says what failed"
          : "fix what the text names, mostly here (a full disk: make room in dir): the next attempt comes by itself";
  // A failed full sync shows that the primary runs, and a replica that never synced lacks its data.
  if (lost.trouble.empty() && lost.down_seconds >= 0) {
    cure +=
        ". Only if the primary is stopped for good and no Sentinel manages it: REPLICAOF NO ONE, which loses the writes that this replica lacks";
  }
  return Complaint{std::move(text), std::move(cure)};
}

std::optional<Complaint> writes_lacking(const NodeCondition& node) {
  if (node.lacking_writes == 0) return std::nullopt;
  return Complaint{
      fmt::format(
          "this replica lacks {} of its primary's writes, which have failed for what their keys hold here",
          node.lacking_writes),
      "the log names them. Keep it from being promoted (replica-priority 0, cluster-replica-no-failover yes) until "
      "it has had a full sync; with replica-read-only yes and replica-ignore-maxmemory yes, here and at the "
      "replicas that it follows, its keys stay the primary's"};
}

std::optional<Complaint> replicas_not_in_sync(const NodeCondition& node) {
  if (node.in_cluster || node.is_replica || node.replicas_in_sync + node.replicas_copying >= node.replicas)
    return std::nullopt;
  return Complaint{fmt::format("{} of {} replicas are in sync{}", node.replicas_in_sync, node.replicas,
                               node.replicas_in_sync == 0 ? ", so what is written is here alone" : ""),
                   "INFO replication has their states, their logs say more"};
}

std::optional<Complaint> replica_too_old(const NodeCondition& node) {
  if (!node.refused_replica) return std::nullopt;
  const auto& refused = *node.refused_replica;
  return Complaint{fmt::format("replica {} is refused: {}", refused.address, refused.reason), refused.cure};
}

std::optional<Complaint> oldest_peer_lowered(const NodeCondition& node) {
  if (!node.lowered_peer) return std::nullopt;
  const auto& peer = *node.lowered_peer;
  return Complaint{
      fmt::format(
          "oldest-peer was lowered to {0} for {1}: commands are refused whose data Redis {0} cannot hold; {2}",
          peer.version, peer.by,
          peer.is_connected ? "such a replica is connected" : "no such replica is connected now"),
      "once no replica is that old, and none is to come back: CONFIG SET oldest-peer none"};
}

constexpr Check kReplicationChecks[] = {
    {"kTooFewReplicas", Severity::kCritical, too_few_replicas},
    {"kResigned", Severity::kWarning, resigned},
    {"kStaleReadsRefused", Severity::kCritical, stale_reads_refused},
    {"kPrimaryLinkDown", Severity::kWarning, primary_lost},
    {"kWritesLacking", Severity::kWarning, writes_lacking},
    {"kReplicasNotInSync", Severity::kWarning, replicas_not_in_sync},
    {"kReplicaTooOld", Severity::kWarning, replica_too_old},
    {"kOldestPeerLowered", Severity::kNotice, oldest_peer_lowered},
};

}  // namespace

std::span<const Check> replication_checks() { return kReplicationChecks; }

}  // namespace skein::doctor
