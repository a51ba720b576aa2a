// DOCTOR checks for replication. In cluster mode, the link and sync checks are left to
// skein/cluster/node/doctor.h, which has more information.
#include <fmt/format.h>

#include "checks.h"

namespace skein::doctor {

namespace {

std::optional<Problem> too_few_replicas(const NodeCondition& node) {
  if (node.replicas_wanted == 0) return std::nullopt;
  return Problem{
      fmt::format("writes are refused (NOREPLICAS): {} replicas are in sync, min-replicas-to-write needs {}",
                  node.replicas_in_sync, node.replicas_wanted),
      "start replicas, or check INFO replication and the logs for why they are not in sync; CONFIG SET "
      "min-replicas-to-write 0 allows writes meanwhile"};
}

std::optional<Problem> resigned(const NodeCondition& node) {
  if (!node.resigned_for) return std::nullopt;
  return Problem{
      fmt::format(
          "writes are refused (READONLY) for {} ms at most: this primary has asked a Sentinel for a failover",
          node.resigned_for->count()),
      "none: Sentinel will demote it. If Sentinel still reports it as the primary, REPLICAOF NO ONE resumes writes, which are lost if a failover is still in progress"};
}

std::optional<Problem> stale_reads_refused(const NodeCondition& node) {
  if (!node.lost_primary || !node.lost_primary->refuses_reads) return std::nullopt;
  return Problem{fmt::format("clients are refused (MASTERDOWN): this replica has no link to its primary {}",
                             node.lost_primary->address),
                 "start the primary, or check INFO replication for why the link is down; CONFIG SET "
                 "replica-serve-stale-data yes allows stale reads meanwhile"};
}

std::optional<Problem> login_rejected(const NodeCondition& node) {
  if (!node.lost_primary) return std::nullopt;
  const auto& lost = *node.lost_primary;
  if (lost.rejection == LinkRejection::kPermission) {
    return Problem{
        fmt::format("the primary {} does not allow this replica's masteruser to replicate", lost.address),
        lost.user.empty()
            ? "CONFIG SET masteruser <a user with +psync +replconf +ping> masterauth <its password>"
            : fmt::format("on {}: ACL SETUSER {} +psync +replconf +ping", lost.address, lost.user)};
  }
  if (lost.rejection == LinkRejection::kTls) {
    return Problem{
        fmt::format("this replica has tls-replication yes, but its TLS handshake with the primary {} fails",
                    lost.address),
        std::string(describe(Obstacle::kTls).fix) + "; the log has the error"};
  }
  if (lost.rejection != LinkRejection::kPassword) return std::nullopt;
  return Problem{
      fmt::format("the primary {} rejects this replica, because its password is wrong or missing",
                  lost.address),
      fmt::format(
          "CONFIG SET masterauth <the password of {}{}>, and correct it in this replica's configuration too. If the primary's password was changed by mistake, restore that instead",
          lost.user.empty() ? "" : "user " + lost.user + " on ", lost.address)};
}

std::optional<Problem> primary_lost(const NodeCondition& node) {
  if (node.in_cluster || !node.lost_primary) return std::nullopt;
  const auto& lost = *node.lost_primary;
  // A full sync in progress is normal, and is reported only if an earlier attempt failed.
  if (lost.is_copying && lost.trouble.empty()) return std::nullopt;
  std::string text = fmt::format("this replica has no link to its primary {}", lost.address);
  text += lost.down_seconds < 0 ? ", and has never synced with it: do not promote it"
                                : fmt::format(", for {} s", lost.down_seconds);
  if (node.awaits_first_sync) text += "; reads of keys get LOADING until its first sync";
  if (lost.rejection == LinkRejection::kExpiredCertificate)
    return Problem{text + "; the primary's certificate has expired",
                   "renew the certificate of " + lost.address};
  if (!lost.trouble.empty()) text += fmt::format("; its last full sync failed: {}", lost.trouble);
  std::string cure =
      lost.trouble.empty()
          ? "check that the primary is running, its port is open, and masterauth here matches its "
            "requirepass; the log shows the error"
          : "fix the reported error, usually on this node (such as a full disk); the sync is retried automatically";
  // Suggest promotion only if this replica has synced before and its last full sync did not fail. A failed
  // full sync shows that the primary is still running.
  if (lost.trouble.empty() && lost.down_seconds >= 0) {
    cure +=
        ". If the primary restarts without persistence, or does not hear from this replica within 3 s, this replica discards its newer data"
        ". Only if the primary is stopped for good and no Sentinel manages it: REPLICAOF NO ONE, which loses the writes that this replica lacks";
  }
  return Problem{std::move(text), std::move(cure)};
}

std::optional<Problem> writes_lacking(const NodeCondition& node) {
  if (node.lacking_writes == 0) return std::nullopt;
  return Problem{
      fmt::format("this replica lacks {} of its primary's writes, which failed because the keys differ here",
                  node.lacking_writes),
      "the log lists them. Prevent promotion (replica-priority 0, cluster-replica-no-failover yes) until "
      "after a full sync. To keep keys from diverging, set replica-read-only yes and "
      "replica-ignore-maxmemory yes here and on upstream replicas"};
}

std::optional<Problem> stream_paused(const NodeCondition& node) {
  if (!node.stream_paused_for) return std::nullopt;
  return Problem{
      fmt::format(
          "this replica has applied no writes for {} s, because it is still connected to a primary that "
          "has been replaced",
          node.stream_paused_for->count()),
      "check that this node can write its cluster-config-file, and run CLUSTER DOCTOR on the new primary. "
      "Replication resumes by itself once that node serves"};
}

std::optional<Problem> replicas_not_in_sync(const NodeCondition& node) {
  if (node.in_cluster || node.is_replica || node.replicas_in_sync + node.replicas_syncing >= node.replicas)
    return std::nullopt;
  return Problem{fmt::format("{} of {} replicas are in sync{}", node.replicas_in_sync, node.replicas,
                             node.replicas_in_sync == 0 ? ", so new writes exist only on this node" : ""),
                 "check their states in INFO replication, and their logs"};
}

std::optional<Problem> writers_throttled(const NodeCondition& node) {
  if (!node.throttling_lag) return std::nullopt;
  return Problem{
      fmt::format("clients that pipeline writes are slowed down, because a replica in sync is {} ms behind",
                  node.throttling_lag->count()),
      "find the replica with the lowest offset in INFO "
      "replication, and check its CPU, disk and network. During a bulk load, this is expected"};
}

std::optional<Problem> replica_too_old(const NodeCondition& node) {
  if (!node.refused_replica) return std::nullopt;
  const auto& refused = *node.refused_replica;
  return Problem{fmt::format("replica {} is refused: {}", refused.address, refused.reason), refused.cure};
}

std::optional<Problem> oldest_peer_lowered(const NodeCondition& node) {
  if (!node.lowered_peer) return std::nullopt;
  const auto& peer = *node.lowered_peer;
  return Problem{
      fmt::format(
          "oldest-peer was lowered to {0} for {1}: commands that create data unsupported by Redis {0} are refused; {2}",
          peer.version, peer.by,
          peer.is_connected ? "such a replica is connected" : "no such replica is connected now"),
      "once all replicas that old are upgraded or retired: CONFIG SET oldest-peer none"};
}

std::optional<Problem> replica_lacks_module(const NodeCondition& node) {
  if (!node.lacked_module) return std::nullopt;
  return Problem{fmt::format("{} cannot be created, because {} could not replicate them",
                             node.lacked_module->values, node.lacked_module->replica),
                 "upgrade that server, or remove it and run CONFIG SET oldest-peer none here"};
}

std::optional<Problem> cannot_take_over(const NodeCondition& node) {
  if (!node.flawed_replicas.empty()) {
    const auto& [ip, port, obstacle] = node.flawed_replicas.front();
    return Problem{describe_flaw(fmt::format("{}:{}", ip, port), obstacle),
                   std::string(describe(obstacle).fix)};
  }
  if (!node.has_last_promotable_replica) return std::nullopt;
  return Problem{describe_forbidden_primary(fmt::format("on port {}", node.port)),
                 "run CONFIG SET replica-priority 100 here, or add a replica"};
}

constexpr Check kReplicationChecks[] = {
    {FindingId::kCannotTakeOver, cannot_take_over},
    {FindingId::kTooFewReplicas, too_few_replicas},
    {FindingId::kLoginRejected, login_rejected},
    {FindingId::kResigned, resigned},
    {FindingId::kStaleReadsRefused, stale_reads_refused},
    {FindingId::kPrimaryLinkDown, primary_lost},
    {FindingId::kStreamPaused, stream_paused},
    {FindingId::kWritesLacking, writes_lacking},
    {FindingId::kReplicasNotInSync, replicas_not_in_sync},
    {FindingId::kWritersThrottled, writers_throttled},
    {FindingId::kReplicaTooOld, replica_too_old},
    {FindingId::kReplicaLacksModule, replica_lacks_module},
    {FindingId::kOldestPeerLowered, oldest_peer_lowered},
};

}  // namespace

std::span<const Check> replication_checks() { return kReplicationChecks; }

}  // namespace skein::doctor
