#include <skein/sentinel/conflict.h>

#include <algorithm>

#include <skein/sentinel/datasets.h>
#include <skein/sentinel/shard.h>

namespace skein::sentinel {

namespace {

// The tolerance for comparing start times, because INFO reports uptime in whole seconds and arrives with a
// delay.
constexpr seconds kSameStart{2};
// Replaces kSameStart for a server that reports no previous replication ID. If that server started at least
// this long before the primary, it counts as manually promoted, and is assumed to have dropped the ID after
// repl-backlog-ttl. Otherwise the two servers probably restarted together, as after a power failure.
constexpr seconds kStartedTogether{60};
// If a replaced primary has restarted and run for this long without being demoted, clients may depend on it.
constexpr seconds kLongestUnattended{300};

// Returns whether `replica` has all the writes of the other replicas that report the primary role.
bool has_all_of_others(const Instance& replica) {
  const auto& replicas = replica.shard.replicas;
  return std::all_of(replicas.begin(), replicas.end(), [&](const auto& other) {
    return other.get() == &replica || other->role == Role::kReplica || other->past.was_replaced ||
           !other->history || other->history->is_blank() || has_all_writes(replica, *other);
  });
}

// Returns whether the replica's promotion looks like an operator's response to an outage. That is assumed if
// the primary or the replica has been unresponsive since the replica last reported the replica role.
bool promoted_manually(const Instance& replica, const Instance& primary) {
  const RoleHistory& past = replica.past;
  if (past.promoted_manually) return true;
  if (past.was_replaced) return false;
  if (past.followed_until)
    return primary.last_silent >= *past.followed_until || replica.last_silent >= *past.followed_until;
  // This Sentinel never saw the process as a replica, so infer the answer from replication IDs and uptimes.
  // If both servers have the same previous ID, the older process was promoted and the newer one was
  // restarted.
  const History& own = *replica.history;
  const History& other = *primary.history;
  if (other.previous_id == own.id) return false;
  if (own.previous_id == other.id) return true;
  return replica.started + (own.previous_id.empty() ? kStartedTogether : kSameStart) < primary.started;
}

// Returns whether `replica` is a replaced primary that has merely booted before its successor, as after a
// power failure. Demoting it discards its writes since that boot. The operator decides instead if it would
// keep no copy of them, if it has run alone for long, or if the successor has restarted with less data than
// it.
bool has_only_booted_first(const Instance& replica, const Instance& primary) {
  const History& own = *replica.history;
  const History& other = *primary.history;
  if (replica.past.promoted_manually || own.previous_id.empty() || !own.keeps_copy_if_demoted) return false;
  if (own.previous_id != replica.past.replaced_id) return false;
  // An AOF can lose its replication ID and offset in a crash, but unlike a snapshot it is up to date.
  if (other.previous_id.empty() ? !other.has_loaded_aof : began_with_older_data(primary, replica))
    return false;
  if (replica.info_at > replica.started + kLongestUnattended) return false;
  return primary.started <= replica.started + kStartedTogether;
}

// Checks a replica that reports the primary role while the primary is unavailable for comparison. If clients
// have written to this replica, no other replica should be promoted. The promotion may have come from an
// operator, or from a Sentinel that has not announced its failover yet.
Conflict check_without_primary(const Instance& replica) {
  const RoleHistory& past = replica.past;
  if (replica.conflict == Conflict::kDiverged && past.promoted_manually) return Conflict::kDiverged;
  if (past.was_replaced || !past.followed_until || !replica.history->has_grown()) return Conflict::kNone;
  return has_all_of_others(replica) ? Conflict::kHasAll : Conflict::kDiverged;
}

}  // namespace

Conflict check_conflict(const Instance& replica) {
  const Instance& primary = *replica.shard.primary;
  // Servers before Redis 4.0 report no replication ID.
  if (replica.role != Role::kPrimary || !replica.history || replica.history->is_blank())
    return Conflict::kNone;
  // There is no conflict if the old primary already replicates from this server.
  if (primary.follows(replica.address)) return Conflict::kNone;
  if (primary.is_down || primary.is_loading || primary.role != Role::kPrimary)
    return check_without_primary(replica);
  if (!primary.history) return Conflict::kNone;
  const History& own = *replica.history;
  const History& other = *primary.history;
  if (has_all_writes(primary, replica)) return Conflict::kNone;
  if (other.is_blank()) return has_all_of_others(replica) ? Conflict::kHasAll : Conflict::kDiverged;
  if (!promoted_manually(replica, primary)) return Conflict::kNone;
  if (has_all_writes(replica, primary) && has_all_of_others(replica)) return Conflict::kHasAll;
  if (has_only_booted_first(replica, primary)) return Conflict::kNone;
  return own.has_grown() || replica.past.promoted_manually ? Conflict::kDiverged : Conflict::kNone;
}

bool follows_promoted(const Instance& replica) {
  const auto& replicas = replica.shard.replicas;
  return std::any_of(replicas.begin(), replicas.end(), [&](const auto& other) {
    return other->conflict != Conflict::kNone && replica.follows(other->address);
  });
}

std::shared_ptr<Instance> find_manual_primary(const Shard& shard) {
  for (const auto& replica : shard.replicas) {
    const bool is_decided = replica->conflict == Conflict::kHasAll ||
                            (replica->conflict == Conflict::kDiverged && shard.is_forced);
    if (is_decided && !replica->is_down && replica->link->is_open()) return replica;
  }
  return nullptr;
}

}  // namespace skein::sentinel
