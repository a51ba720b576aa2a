#include "sync_report.h"

#include <fmt/format.h>

#include <skein/cluster/node/diagnosis/doctor.h>

namespace skein {

std::string_view name_of(SyncInfo::State state) {
  switch (state) {
    case SyncInfo::State::kOff: return "off";
    case SyncInfo::State::kPending: return "pending";
    case SyncInfo::State::kPartial: return "partial";
    case SyncInfo::State::kOn: return "on";
    case SyncInfo::State::kNoPrimary: return "no-primary";
  }
  return "";
}

namespace member {

namespace {

constexpr int kSecondsBeforeLogging = 3;
constexpr std::size_t kMaxNamedNodes = 6;
constexpr std::string_view kInSyncState = "in-sync";
constexpr std::string_view kStalledState = "stalled";
constexpr std::string_view kStallCause = "made no progress while writes waited for it";
constexpr std::string_view kStallFix =
    "Check SLOWLOG GET and LATENCY LATEST there for a slow read or script, and check its host and network. "
    "It rejoins by itself, but later after each repeated stall";
constexpr std::string_view kSyncOverride =
    "If that is impossible, run CLUSTER FAILOVER TAKEOVER on the node of the shard that has the most data. "
    "Acknowledged writes that this node lacks are then lost";
constexpr std::string_view kAutomaticFailover =
    "Otherwise a replica that has synced recently takes over by itself after about cluster-node-timeout, if it reaches most primaries. "
    "If none does, run CLUSTER FAILOVER FORCE on the replica that has the most data. "
    "In both cases, the acknowledged writes that this replica lacks are lost";

std::string_view problem_name(InSyncSet::Problem problem) {
  switch (problem) {
    case InSyncSet::Problem::kNone: return kInSyncState;
    case InSyncSet::Problem::kForgotten: return "forgotten";
    case InSyncSet::Problem::kRestarted: return "restarted";
    case InSyncSet::Problem::kUnsuitable: return "asynchronous";
    case InSyncSet::Problem::kDown: return "down";
    case InSyncSet::Problem::kDisconnected: return "disconnected";
    case InSyncSet::Problem::kStalled: return kStalledState;
    case InSyncSet::Problem::kLagging: return "lagging";
    case InSyncSet::Problem::kSlow: return "slow";
  }
  return "";
}

}  // namespace

std::string SyncReport::name(const NodeId& node) const {
  const NodeIndex index = topology_.find(node);
  return index.is_none() ? node.str() : name_node(topology_.node(index));
}

std::string SyncReport::names(const std::vector<NodeId>& nodes) const {
  std::string text;
  for (std::size_t i = 0; i < std::min(nodes.size(), kMaxNamedNodes); ++i)
    text += (i == 0 ? "" : ", ") + name(nodes[i]);
  return nodes.size() > kMaxNamedNodes ? fmt::format("{} and {} more", text, nodes.size() - kMaxNamedNodes)
                                       : text;
}

// Returns whether this replica's primary no longer knows this replica. A primary that knows a replica names
// the replica's shard in the heartbeats that it sends there.
bool SyncReport::is_forgotten_by_primary() const {
  const ShardRecords& records = uses_.records;
  if (!records.follows_own_shard()) return false;
  const PeerReports::Peer& primary = uses_.reports.peer(topology_.node(self().primary).id);
  return primary.status && primary.status->yours.shard == 0;
}

// Returns the replica's state for INFO and DOCTOR. Only the primary can tell whether a replica outside the
// in-sync set is lagging or still syncing; other nodes report "out-of-sync".
std::string_view SyncReport::state_of(const NodeId& replica) const {
  const ShardRecords& records = uses_.records;
  if (replica == self().id && is_forgotten_by_primary()) return "forgotten";
  if (const insync::Member* member = records.record()->find(replica))
    return problem_name(uses_.in_sync.problem_of(*member));
  if (conditions_.is_unreachable(replica)) return "down";
  if (announced(topology_.find(replica)).is_redis_or_valkey()) return "unsupported";
  if (uses_.policy.find_unsuitability(topology_.find(replica)))
    return problem_name(InSyncSet::Problem::kUnsuitable);
  if (replica == self().id && data_.has_diverged) return "diverged";
  if (uses_.reports.sickness_of(replica) == insync::Sickness::kSlow) return "slow";
  if (!records.leads()) return "out-of-sync";
  if (!uses_.in_sync.is_connected(replica)) return "syncing";
  return uses_.in_sync.is_out_for_stall(replica) ? kStalledState : "lagging";
}

bool SyncReport::refuses_force(NodeIndex replica) const {
  const ShardRecords& records = uses_.records;
  if (replica == kSelf)
    return records.is_synchronous() && !records.is_member() && !uses_.exits.allows_force();
  const Node& node = topology_.node(replica);
  const insync::Record* record = records.record_of(topology_.node(node.primary).id);
  if (record == nullptr || may_end_series(*record)) return false;
  const insync::Member* member = record->find(node.id);
  const auto& status = uses_.reports.peer(node.id).status;
  return member == nullptr || (status && status->incarnation != member->incarnation);
}

std::vector<NodeId> SyncReport::find_unready_nodes() const {
  std::vector<NodeId> unready;
  if (uses_.policy.is_automatic()) return unready;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    const PeerReports::Peer& peer = uses_.reports.peer(node.id);
    const bool is_off = index == kSelf ? !settings_.requires_sync() : peer.status && !peer.status->is_enabled;
    if (!node.has_failed() &&
        ((is_off && uses_.quorum.record() == nullptr) || announced(index).is_redis_or_valkey()))
      unready.push_back(node.id);
  });
  return unready;
}

SyncInfo SyncReport::info() const {
  const ShardRecords& records = uses_.records;
  const insync::Record* record = records.record();
  SyncInfo info{.guarantee = guarantee_of(kSelf),
                .possible_losses = uses_.exits.ended_series() + uses_.succession.timed_out_recoveries(),
                .is_switching = is_switching()};
  if (record == nullptr && !settings_.requires_sync() && info.guarantee.state != insync::Guarantee::kStarting)
    return info;
  info.state = SyncInfo::State::kPending;
  info.unready_nodes = find_unready_nodes().size();
  info.health = describe(uses_.reports.own().sickness).name;
  if (record == nullptr) return info;
  if (record->id.number > 0)
    info.state = info.unready_nodes > 0 ? SyncInfo::State::kPartial : SyncInfo::State::kOn;
  const NodeIndex primary = topology_.find(record->primary().node);
  if (uses_.succession.vacant_since() || primary.is_none() || !topology_.node(primary).is_primary())
    info.state = SyncInfo::State::kNoPrimary;
  if (!uses_.path_check.find_overdue_nodes().empty()) info.health = "checking-network";
  info.read_lease = uses_.read_lease.state_name();
  info.record_number = record->id.number;
  info.seal_state = uses_.seal.load_error().empty() ? uses_.seal.machine().state_name() : "unreadable";
  info.replicas_in_sync = uses_.in_sync.count_replicas_in_sync();
  info.stalls = uses_.in_sync.stalls();
  info.awaits_membership =
      self().is_replica() && !records.is_member() && !uses_.policy.find_unsuitability(kSelf);
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (index != primary && !records.is_in_shard(node.id) && (primary.is_none() || node.primary != primary))
      return;
    const bool serves = index == primary && !uses_.succession.vacant_since();
    info.nodes.insert(index == primary ? info.nodes.begin() : info.nodes.end(),
                      {node.id, fmt::format("{}:{}", node.address.ip, node.address.port),
                       serves ? "primary" : state_of(node.id)});
  });
  return info;
}

std::vector<Diagnosis> SyncReport::findings(MonoTime now) const {
  Findings found;
  if (!uses_.records.is_in_use()) return found;
  check_cut_off(found);
  if (!is_silenced()) check_own_primary(found, now);
  check_other_shards(found);
  check_quorum(found, now);
  check_read_lease(found);
  check_replicas(found);
  check_activation(found);
  check_seal(found);
  check_dependents(found);
  check_acceptor_count(found);
  check_quorum_setting(found);
  check_unsupported_nodes(found, now);
  return found;
}

void SyncReport::check_own_primary(Findings& found, MonoTime now) const {
  const ShardRecords& records = uses_.records;
  if (!records.is_synchronous() || (!uses_.succession.vacant_since() && !uses_.in_sync.refuses_clients(now)))
    return;
  std::vector<NodeId> up;
  std::vector<NodeId> down;
  for (const insync::Member& member : records.record()->members) {
    if (uses_.candidates.may_be_intact(member, now))
      (conditions_.is_unreachable(member.node) ? down : up).push_back(member.node);
  }
  const auto add = [&](std::string_view cause, std::string fix) {
    found.push_back({FindingId::kSyncNoPrimary, fmt::format("This node's shard has no primary: {}", cause),
                     std::move(fix)});
  };
  const RecoveryDecision* recovery = uses_.succession.recovery();
  const bool has_restarted_member = up.size() + down.size() < records.record()->members.size();
  if (recovery != nullptr && has_restarted_member && recovery->wait != RecoveryWait::kNone) {
    const bool misses_several = recovery->wait == RecoveryWait::kMember && down.size() > 1;
    const WaitText wait = describe_wait(*recovery, misses_several ? names(down) : name(recovery->awaited));
    std::string fix = wait.fix;
    if (recovery->wait == RecoveryWait::kMember && recovery->limit && uses_.policy.is_automatic())
      fix += ", and the acknowledged writes that no other node has are lost";
    if (!recovery->limit && recovery->awaited == records.record()->primary().node &&
        may_end_series(*records.record())) {
      fix += fmt::format(". {}", kAutomaticFailover);
    } else if (!recovery->limit) {
      fix += fmt::format(". {}", kSyncOverride);
      if (recovery->wait == RecoveryWait::kMember)
        fix +=
            ". If the shard may lose writes, as a cache may, sync-recovery-timeout ends this wait automatically";
    }
    add((up.empty() && down.empty() ? "all members of its in-sync set have restarted, and " : "") +
            wait.cause,
        fix);
  } else if (recovery != nullptr && recovery->wait == RecoveryWait::kNone) {
    add(fmt::format("{} has the newest data after a restart, but has not been promoted yet",
                    name(recovery->winner)),
        fmt::format("Make sure that it can reach the shard's other nodes and {}. {}", describe_majority(),
                    kSyncOverride));
  } else if (!up.empty() && std::ranges::all_of(up, [&](const NodeId& id) {
               return topology_.node(topology_.find(id)).flags.has(NodeFlag::kNoFailover);
             })) {
    add(fmt::format(
            "{} has every acknowledged write, but {} forbids its promotion. CLUSTER FAILOVER FORCE on it loses no write",
            name(up.front()), settings_.is_group() ? "replica-priority 0" : "cluster-replica-no-failover"),
        fmt::format("Run CLUSTER FAILOVER FORCE on {}, which loses no write, or bring back another member",
                    name(up.front())));
  } else if (records.is_member() && uses_.succession.is_yielding(now)) {
    add("this node is not fit to take over (see kCannotTakeOver), so it leaves the failover to a member that is",
        "Wait, because this node takes over after one node timeout if no other member does. CLUSTER FAILOVER FORCE here ends the wait and loses no write");
  } else if (!up.empty()) {
    add(fmt::format("{} has every acknowledged write, but has not been promoted yet", name(up.front())),
        fmt::format(
            "Make sure that it can reach {}. If it has cluster-replica-no-failover, run CLUSTER FAILOVER FORCE there, which loses no write",
            describe_majority()));
  } else if (!down.empty()) {
    add(fmt::format("the newest acknowledged writes may exist only on {}, which cannot be reached",
                    names(down)),
        fmt::format("Bring back {}. {}", names(down),
                    may_end_series(*records.record()) ? kAutomaticFailover : kSyncOverride));
  } else {
    add("all members of its in-sync set have restarted, and this node has not been promoted yet",
        fmt::format("Wait until it has loaded its data, and start the other nodes of the cluster. {}",
                    kSyncOverride));
  }
}

void SyncReport::check_other_shards(Findings& found) const {
  const ShardRecords& records = uses_.records;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    const insync::Record* record =
        node.is_voter() && conditions_.is_down(node.id) ? records.record_of(node.id) : nullptr;
    if (record == nullptr || record == records.record()) return;
    std::vector<NodeId> members;
    for (const insync::Member& member : record->members) {
      if (!conditions_.is_unreachable(member.node)) return;
      members.push_back(member.node);
    }
    std::vector<NodeId> survivors;
    for (const NodeIndex replica : topology_.replicas_of(index)) {
      if (const NodeId& id = topology_.node(replica).id; !conditions_.is_unreachable(id))
        survivors.push_back(id);
    }
    if (!survivors.empty() && may_end_series(*record)) {
      found.push_back(
          {FindingId::kSyncNoPrimary,
           fmt::format("The shard of {} has lost its primary while no replica was in sync", name_node(node)),
           fmt::format("Bring back {}. {}. These nodes of the shard are reachable: {}", names(members),
                       kAutomaticFailover, names(survivors)),
           members});
      return;
    }
    const std::string last_resort =
        survivors.empty()
            ? "No other node of the shard is reachable, so there is nothing to promote. If their data is lost, see kFailedPrimary"
            : fmt::format("{}. These nodes of the shard are reachable: {}", kSyncOverride, names(survivors));
    found.push_back(
        {FindingId::kSyncNoPrimary,
         fmt::format("The shard of {} cannot fail over, because no member of its in-sync set can be reached",
                     name_node(node)),
         fmt::format("Bring back {}. {}", names(members), last_resort), members});
  });
}

Diagnosis SyncReport::describe_lost_quorum(const insync::Record& record) const {
  const ShardRecords& records = uses_.records;
  std::vector<NodeId> missing;
  std::ranges::copy_if(record.acceptors, std::back_inserter(missing),
                       [&](const NodeId& id) { return conditions_.is_unreachable(id); });
  const insync::Member& primary = record.primary();
  std::vector<NodeId> concerned = missing.empty() ? record.acceptors : missing;
  concerned.push_back(primary.node);
  const auto& status = uses_.reports.peer(primary.node).status;
  const bool is_intact = primary == records.me() || (status && status->incarnation == primary.incarnation);
  const NodeIndex index = topology_.find(primary.node);
  std::string last_resort(kSyncOverride);
  if (is_intact && !conditions_.is_unreachable(primary.node) && topology_.node(index).is_primary()) {
    last_resort =
        is_automatic(index, topology_.replicas_of(index))
            ? "If they are gone for good, and most primaries with them, follow kMinority. Once this primary has reached most primaries for cluster-node-timeout, it replaces the lost nodes by itself, which loses no write"
            : fmt::format(
                  "If they are gone for good, {} unless a replica has replaced this primary, run CLUSTER FAILOVER TAKEOVER on {}, which loses no write",
                  failover_mode(&record) == FailoverMode::kRecord ? "and"
                                                                  : "promote their replicas first. Then,",
                  name(primary.node));
  }
  return {
      FindingId::kSyncNoQuorum,
      fmt::format("The shard of {} cannot change its primary or in-sync set, because too few of these nodes "
                  "vote: {}. It can neither fail over nor continue without a failed replica",
                  name(primary.node), names(record.acceptors)),
      missing.empty()
          ? "Check the network between these nodes, and that they can write their cluster-config-file"
          : fmt::format("Bring back {}. {}", names(missing), last_resort),
      concerned};
}

void SyncReport::check_quorum(Findings& found, MonoTime now) const {
  const insync::Record* record = uses_.records.record();
  if (record != nullptr && uses_.proposals.is_stalled(now)) found.push_back(describe_lost_quorum(*record));
}

std::optional<Diagnosis> SyncReport::own_outage(MonoTime now) const {
  const ShardRecords& records = uses_.records;
  Findings found;
  if (self().is_voter()) check_cut_off(found);
  // A stalled proposal of the primary blocks writes only if they wait for a member that has failed.
  if (!records.leads() || uses_.in_sync.count_replicas_in_sync() + 1 < records.record()->members.size())
    check_quorum(found, now);
  check_own_primary(found, now);
  check_read_lease(found);
  if (self().is_voter() && uses_.seal.machine().is_stalled()) check_seal(found);
  if (self().is_voter() && uses_.in_sync.lacks_replicas()) check_replicas(found);
  if (found.empty()) return std::nullopt;
  return std::move(found.front());
}

void SyncReport::check_read_lease(Findings& found) const {
  const std::vector<NodeId> overdue = uses_.read_lease.find_overdue_nodes();
  if (overdue.empty()) return;
  found.push_back(
      {FindingId::kSyncNoLease,
       fmt::format(
           "Reads and writes {}, because this primary may have been replaced. These nodes have not confirmed its role: {}",
           uses_.read_lease.status().refuses ? "are refused" : "are waiting", names(overdue)),
       fmt::format(
           "Check these nodes and the cluster bus connections to them. Service resumes when all replicas in sync, or {}, answer",
           describe_majority())});
}

// Returns the fix if this primary itself keeps its running replicas from connecting.
std::optional<std::string> SyncReport::find_link_fault() const {
  if (const insync::Sickness own = uses_.reports.own().sickness; stops_writes(own))
    return fmt::format("This primary is sick: {}. See kSickNode", describe(own).cause);
  if (const auto asked = uses_.path_check.find_overdue_nodes(); !asked.empty()) {
    return fmt::format(
        "This primary keeps its last replica on another host until a third host has found out which of the two is at fault, and writes wait meanwhile. Check the network between this node and {}",
        names(asked));
  }
  if (!data_.has_refused_remote_hosts || !uses_.in_sync.awaits_replica()) return std::nullopt;
  return "Protected mode refuses the replicas' connections. Set the same requirepass on every node, or protected-mode no on a trusted network";
}

void SyncReport::check_replicas(Findings& found) const {
  const std::size_t in_sync = uses_.in_sync.count_replicas_in_sync();
  if (self().is_voter() && uses_.in_sync.lacks_replicas()) {
    found.push_back(
        {FindingId::kSyncTooFewReplicas,
         fmt::format(
             "Writes are refused with NOREPLICAS: min-sync-replicas is {}, but the number of replicas in sync is {}",
             settings_.min_sync_replicas, in_sync),
         find_link_fault().value_or(fmt::format(
             "Start or add a replica, or accept fewer copies with CONFIG SET min-sync-replicas {}",
             in_sync))});
  }
  if (!uses_.records.is_synchronous() || uses_.succession.vacant_since() || is_switching()) return;
  const std::string_view risk = in_sync > 0 ? "Another replica can take over"
                                : uses_.policy.is_automatic()
                                    ? "If the primary fails now, acknowledged writes may be lost"
                                    : "If the primary fails now, the shard may stay down until it returns";
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    const bool is_kept = uses_.path_check.loses_packets() || !uses_.path_check.find_overdue_nodes().empty();
    // A replaced primary is still shown as a primary while it is down.
    const bool is_kept_member = is_kept && index != kSelf && uses_.records.record()->find(node.id) != nullptr;
    const bool is_own_replica = node.is_replica() && (index == kSelf || node.primary == kSelf);
    if ((!is_own_replica && !is_kept_member) || state_of(node.id) == kInSyncState) return;
    // An unsuitable replica is meant to be asynchronous, or kSyncNotActive names it.
    if (uses_.policy.find_unsuitability(index)) return;
    const bool is_forgotten = index == kSelf && is_forgotten_by_primary();
    found.push_back(
        {FindingId::kSyncReplicaOut,
         fmt::format("Replica {} is not in sync ({}). {}", name_node(node), state_of(node.id), risk),
         is_forgotten && settings_.is_group()
             ? "Its primary does not know it, as after CLUSTER FORGET. To add it again, run CLUSTER RESET HARD and CLUSTER BOOTSTRAP COMMIT here, which deletes its data. To retire it, stop it"
         : is_forgotten
             ? fmt::format(
                   "Its primary does not know it, as after CLUSTER FORGET. To add it again, run CLUSTER MEET {} {} on {}. To retire it, stop it",
                   node.address.ip, node.address.port, name_node(topology_.node(node.primary)))
             : "A Skein replica rejoins by itself once it has caught up. If it does not, check INFO replication and the log there. A replica that is writable (replica-read-only no) or evicts keys (replica-ignore-maxmemory no) never joins",
         {},
         in_sync == 0 ? Severity::kWarning : Severity::kNotice});
    found.back().nodes = {node.id};
    if (state_of(node.id) == kStalledState && !conditions_.is_unreachable(node.id))
      found.back().cure = fmt::format("It {}. {}", kStallCause, kStallFix);
    if (index != kSelf && (is_kept || !conditions_.is_unreachable(node.id)))
      found.back().cure = find_link_fault().value_or(found.back().cure);
  });
}

void SyncReport::check_activation(Findings& found) const {
  const insync::Record* record = uses_.records.record();
  if (uses_.policy.is_automatic() || (record == nullptr && !settings_.requires_sync())) return;
  const bool holds = record != nullptr && record->id.number > 0;
  if (const auto unready = find_unready_nodes(); !unready.empty()) {
    const bool has_auto = std::ranges::any_of(unready, [&](const NodeId& id) {
      return id == self().id ? settings_.sync_replication == SyncMode::kAuto
                             : uses_.reports.peer(id).automatic.is_auto;
    });
    found.push_back(
        {FindingId::kSyncNotActive,
         fmt::format(
             "Synchronous replication {}. These nodes have it off{}, or are Redis, Valkey or Skein before 0.4.0: {}",
             holds ? "protects this shard, but not the whole cluster"
                   : "does not protect this shard yet, so a failover can lose acknowledged writes",
             has_auto ? " or at auto" : "", names(unready)),
         "Upgrade these nodes, then run CONFIG SET sync-replication yes and CONFIG REWRITE on each"});
  } else if (!holds && (self().is_voter() || self().is_replica())) {
    found.push_back(
        {FindingId::kSyncNotActive,
         "Synchronous replication does not protect this shard yet, so a failover can lose acknowledged writes",
         settings_.is_group()
             ? "It starts by itself once the primary can reach its replicas"
             : "It starts by itself once the cluster state is ok and the primary can reach its replicas and the other primaries"});
  }
}

void SyncReport::check_seal(Findings& found) const {
  const ShardRecords& records = uses_.records;
  if (!records.is_synchronous()) return;
  constexpr std::string_view kConsequence =
      "If all members of the in-sync set restart, the shard may have to wait for each of them";
  if (uses_.seal.machine().is_stalled()) {
    found.push_back(
        {FindingId::kSyncSeal,
         "This node acknowledges no writes, because an fsync of its AOF or its seal file has not returned",
         "Check the disks that hold the AOF and the cluster-config-file. If this node is a primary, run CLUSTER FAILOVER on one of its replicas",
         {},
         self().is_primary() ? Severity::kCritical : Severity::kWarning});
  } else if (!uses_.seal.machine().error().empty()) {
    found.push_back({FindingId::kSyncSeal,
                     fmt::format("This node cannot write its seal file ({}), and continues without it. {}",
                                 uses_.seal.machine().error(), kConsequence),
                     "Free disk space or correct the file's permissions. The node retries by itself"});
  } else if (!uses_.seal.load_error().empty()) {
    found.push_back(
        {FindingId::kSyncSeal,
         fmt::format("This node could not read its seal file at startup ({}). {}", uses_.seal.load_error(),
                     kConsequence),
         "Start the other nodes of the shard. Do not restore the file from a backup; the node replaces it by itself"});
  }
}

void SyncReport::check_dependents(Findings& found) const {
  const auto dependents = data_.is_stopping ? uses_.vote_release.find_dependents() : std::vector<NodeId>{};
  if (dependents.empty()) return;
  found.push_back(
      {FindingId::kSyncStillAcceptor,
       fmt::format(
           "This node delays its shutdown until 'shutdown-timeout', because these nodes still need its vote to change their in-sync set: {}",
           names(dependents)),
       "Check that these nodes respond. SHUTDOWN NOW ends the wait, but their shards may then need this node back"});
}

void SyncReport::log_findings(Now now) {
  std::map<FindingId, int> current;
  for (const Diagnosis& finding : findings(now.mono)) {
    const int count = seconds_found_[finding.id] + 1;
    if (current.emplace(finding.id, count).second && count == kSecondsBeforeLogging)
      log(finding.severity == Severity::kNotice && uses_.policy.is_automatic() ? EventLevel::kNotice
                                                                               : EventLevel::kWarning,
          fmt::format("{}. Fix: {}", finding.text, finding.cure));
  }
  seconds_found_ = std::move(current);
  log_guarantee();
}

void SyncReport::log_record(Now now) {
  const insync::Record* record = uses_.records.newest();
  if (record == nullptr || record->id == logged_.id) return;
  const insync::Record before = std::exchange(logged_, *record);
  // The first record that a node sees after its start, or as a new replica, is no change for it.
  const bool has_replicated = self().is_primary() ? before.id.shard != 0 || record->id.number == 0
                                                  : data_.primary_silence != milliseconds::max() &&
                                                        (before.is_on || record->id.number <= 1);
  if (uses_.policy.is_automatic() && record->is_on != before.is_on && has_replicated) {
    switched_at_ = now.mono;
    primary_at_switch_ = self().primary;
  }
  const bool has_reconnected = self().is_primary()
                                   ? record->members.size() > topology_.replicas_of(kSelf).size()
                                   : uses_.records.is_member();
  if (record->is_on && has_reconnected) switched_at_.reset();
  const auto say = [&](std::string text) {
    uses_.decisions.decide(EventLevel::kNotice, "kSyncRecord", std::move(text), now);
  };
  if (!record->is_on && before.is_on) say("Synchronous replication is now off in this shard");
  if (!record->is_on || record->id.number == 0 || (before.id.number > 0 && before.members == record->members))
    return;
  std::vector<NodeId> replicas;
  for (std::size_t i = 1; i < record->members.size(); ++i) replicas.push_back(record->members[i].node);
  std::string text =
      fmt::format("Synchronous replication: the primary is {}, and the replicas in sync are: {}",
                  name(record->primary().node), replicas.empty() ? "none" : names(replicas));
  for (const insync::Member& member : before.members) {
    if (before.id.shard != record->id.shard || record->find(member.node) != nullptr) continue;
    const std::string_view state = member == before.primary() ? "the former primary" : state_of(member.node);
    text += fmt::format(". Removed {} ({})", name(member.node), state);
    if (state == kStalledState) text += fmt::format(", which {}. {}", kStallCause, kStallFix);
  }
  say(std::move(text));
}

}  // namespace member

}  // namespace skein
