#include <skein/sentinel/membership.h>

#include <algorithm>

#include <fmt/format.h>

#include <skein/sentinel/datasets.h>
#include <skein/sentinel/shard.h>

namespace skein::sentinel {

namespace {

bool replicates_from(const InfoReport& report, const Instance& server) {
  return report.primary_host && report.primary_port &&
         server.address.is_same_endpoint({*report.primary_host, *report.primary_host, *report.primary_port});
}

// Returns whether a known replica has been promoted without restarting. The check uses the run ID, because
// the replication IDs may be unknown: a replica that is configured to follow a former primary can be promoted
// before it has ever synced.
bool is_promoted_replica(const Instance& replica, const InfoReport& report) {
  if (replica.membership.is_excluded() || report.run_id != replica.run_id || report.role != Role::kPrimary)
    return false;
  return &replica == replica.shard.promoted.get() ||
         std::ranges::any_of(replica.shard.replicas, [&](const auto& other) {
           return !other->membership.is_excluded() && replica.follows(other->address);
         });
}

bool has_link_to_shard(const Instance& replica, const InfoReport& report) {
  const Shard& shard = replica.shard;
  const auto is_known = [&](const std::string& id) {
    return !id.empty() && (id == replica.membership.replication_id || is_known_history(shard, id));
  };
  if (!report.run_id.empty() && report.run_id == replica.membership.run_id) return true;
  if (report.history && (is_known(report.history->id) || is_known(report.history->previous_id))) return true;
  return replicates_from(report, *shard.primary) || shard.primary->follows(replica.address);
}

// Returns whether `report` could come from the known server at this address after a restart, even though
// neither its run ID nor its replication IDs are known.
bool resembles_restarted_member(const Instance& replica, const InfoReport& report) {
  const auto is_source = [&](const auto& other) {
    return !other->membership.is_excluded() && replicates_from(report, *other);
  };
  if (replica.past.promoted_manually || std::ranges::any_of(replica.shard.replicas, is_source)) return true;
  const Membership& member = replica.membership;
  if (member.is_vacated) return false;
  // Accept unknown data on a former primary: it restarts as a primary, and clients that remember its address
  // may have written to it.
  if (!member.was_replica) return true;
  return member.restart_loses_id && report.restart_loses_id;
}

}  // namespace

MembershipVerdict check_membership(const Instance& replica, const InfoReport& report) {
  if (has_link_to_shard(replica, report) || is_promoted_replica(replica, report))
    return MembershipVerdict::kConfirmed;
  if (resembles_restarted_member(replica, report)) return MembershipVerdict::kPresumed;
  if (report.is_loading) return MembershipVerdict::kLoading;
  // Servers before Redis 4.0 report no replication ID.
  if (!report.history) return MembershipVerdict::kPresumed;
  // A process that was found to belong to another deployment keeps that verdict even if it has no keys at the
  // moment, as is common for a server that holds a queue.
  const bool was_unrelated =
      replica.membership.verdict == MembershipVerdict::kUnrelated && report.run_id == replica.run_id;
  return report.history->has_keys || was_unrelated ? MembershipVerdict::kUnrelated
                                                   : MembershipVerdict::kPresumed;
}

bool may_relay_hellos(const Instance& instance) {
  return instance.kind != Instance::Kind::kReplica ||
         (instance.has_info() && instance.membership.verdict == MembershipVerdict::kConfirmed);
}

std::string describe_unrelated(const Instance& replica) {
  return fmt::format(
      "{}:{} is the address of a former member, but the server there has data with an unknown replication ID. "
      "It counts as down, and is neither reconfigured nor promoted",
      replica.address.host, replica.address.port);
}

std::string advice_for_unrelated(const Instance& replica) {
  const Address& primary = replica.shard.current_address();
  return fmt::format(
      "if it belongs to another application, run SENTINEL RESET {} on one Sentinel at a time while the primary "
      "is up; if you know that it should be a replica, REPLICAOF {} {} there replaces its data",
      replica.shard.name, primary.host, primary.port);
}

}  // namespace skein::sentinel
