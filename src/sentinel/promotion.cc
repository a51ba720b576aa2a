#include <skein/sentinel/promotion.h>

#include <algorithm>
#include <tuple>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/sentinel/conflict.h>

namespace skein::sentinel {

namespace {

// Returns the sort key for promotion, lowest first. If the primary is up, the replica catches up during the
// primary's FAILOVER command, so a working disk matters more than the offset.
auto rank(const Instance& replica) {
  const bool catches_up = !replica.shard.primary->is_down;
  return std::tuple(replica.priority, catches_up && replica.disk_fails, UINT64_MAX - replica.offset,
                    replica.disk_fails, replica.run_id.empty(), to_lower(replica.run_id));
}

std::shared_ptr<Instance> best_of(const Shard& shard, const Periods& periods, MonoTime now,
                                  Eligibility fitness) {
  std::shared_ptr<Instance> best;
  for (const auto& replica : shard.replicas) {
    if (check_replica(*replica, periods, now) != fitness) continue;
    if (best == nullptr || rank(*replica) < rank(*best)) best = replica;
  }
  return best;
}

// If an eligible replica already reports the primary role and has strictly more writes than `best`, returns
// that replica. Otherwise returns `best`. A newly started Sentinel does not know that such a server was
// promoted. The server reports no slave_repl_offset, so the comparison uses replication histories instead.
std::shared_ptr<Instance> ahead_of(std::shared_ptr<Instance> best, const Periods& periods, MonoTime now) {
  for (const auto& other : best->shard.replicas) {
    if (other->role != Role::kPrimary || !other->history || !best->history) continue;
    if (check_replica(*other, periods, now) != Eligibility::kEligible) continue;
    History behind = *best->history;
    // History::holds() trusts an offset only if `has_backlog` is set, so set the flag for a replica. A
    // replica's offset is exact even without a backlog, as in a redis-server that has just loaded its RDB
    // file.
    behind.has_backlog |= best->role == Role::kReplica;
    if (other->history->holds(behind) && !behind.holds(*other->history)) best = other;
  }
  return best;
}

// Returns whether a running replica has or is loading data, which it would lose if an empty replica were
// promoted.
bool any_replica_has_data(const Shard& shard) {
  return std::any_of(shard.replicas.begin(), shard.replicas.end(), [](const auto& replica) {
    return !replica->is_down && replica->info_at && (replica->is_loading || !replica->lacks_data);
  });
}

}  // namespace

std::string_view eligibility_text(Eligibility fitness) {
  switch (fitness) {
    case Eligibility::kEligible: return "can be promoted";
    case Eligibility::kUnrelated: return "is not known to have the data of this primary";
    case Eligibility::kDown: return "is down";
    case Eligibility::kDisconnected: return "cannot be reached";
    case Eligibility::kSilent: return "has not answered the last PINGs";
    case Eligibility::kPriorityZero: return "has replica-priority 0, which forbids promotion";
    case Eligibility::kInfoTooOld: return "has not replied to INFO recently";
    case Eligibility::kLinkDownTooLong: return "has been disconnected from its primary for too long";
    case Eligibility::kLoading: return "is loading its data";
    case Eligibility::kLacksData: return "has not received its primary's data yet";
    case Eligibility::kUndecided: return "was promoted manually and has diverged from its former primary";
  }
  return "";
}

Eligibility check_replica(const Instance& replica, const Periods& periods, MonoTime now) {
  const Shard& shard = replica.shard;
  const Instance& primary = *shard.primary;
  if (replica.membership.is_excluded()) return Eligibility::kUnrelated;
  if (replica.is_down) return Eligibility::kDown;
  if (!replica.link->is_open()) return Eligibility::kDisconnected;
  if (now - replica.link->last_good > 5 * periods.ping) return Eligibility::kSilent;
  if (replica.priority == 0) return Eligibility::kPriorityZero;
  if (replica.conflict == Conflict::kDiverged && !shard.is_forced) return Eligibility::kUndecided;
  const nanoseconds fresh = primary.is_down && !primary.goodbye ? 5 * periods.ping : 3 * periods.info;
  if (!replica.info_at || now - *replica.info_at > fresh) return Eligibility::kInfoTooOld;
  nanoseconds most_cut_off = 10 * shard.settings.down_after;
  const bool was_away_unseen =
      primary.away_since && primary.lost_data && *primary.lost_data + shard.settings.failover_timeout > now;
  if (primary.is_down) most_cut_off += now - (was_away_unseen ? *primary.away_since : primary.went_down);
  if (replica.link_down > most_cut_off) return Eligibility::kLinkDownTooLong;
  if (replica.is_loading) return Eligibility::kLoading;
  if (replica.lacks_data) return Eligibility::kLacksData;
  return Eligibility::kEligible;
}

std::string describe_replicas(const Shard& shard, const Periods& periods, MonoTime now) {
  std::string reasons;
  for (const auto& replica : shard.replicas) {
    const Address& address = replica->address;
    reasons += fmt::format("{}{}:{} {}", reasons.empty() ? "" : "; ", address.host, address.port,
                           eligibility_text(check_replica(*replica, periods, now)));
  }
  return reasons;
}

std::shared_ptr<Instance> find_successor(const Shard& shard) {
  for (const auto& replica : shard.replicas) {
    if (replica->role == Role::kPrimary && shard.primary->follows(replica->address)) return replica;
  }
  return nullptr;
}

std::optional<MonoTime> data_wait_deadline(const Shard& shard, const Periods& periods, MonoTime now) {
  const Instance& primary = *shard.primary;
  if (!primary.is_down || shard.is_forced || find_manual_primary(shard) != nullptr) return std::nullopt;
  if (best_of(shard, periods, now, Eligibility::kEligible) != nullptr ||
      best_of(shard, periods, now, Eligibility::kLacksData) == nullptr)
    return std::nullopt;
  const MonoTime until = primary.went_down + shard.settings.failover_timeout;
  return now < until ? std::optional(until) : std::nullopt;
}

std::shared_ptr<Instance> choose_replica(const Shard& shard, const Periods& periods, MonoTime now) {
  if (auto target = find_manual_primary(shard); target != nullptr) return target;
  auto best = find_successor(shard);
  if (best != nullptr) {
    // Accept this server even without data, because the old primary already replicates from it.
    const Eligibility fitness = check_replica(*best, periods, now);
    if (fitness == Eligibility::kEligible || fitness == Eligibility::kLacksData) return best;
  }
  best = best_of(shard, periods, now, Eligibility::kEligible);
  if (best != nullptr) return ahead_of(best, periods, now);
  if (data_wait_deadline(shard, periods, now)) return nullptr;
  auto without = best_of(shard, periods, now, Eligibility::kLacksData);
  // A reachable primary still has the data. A forced failover may select a replica without data, because the
  // primary hands over only after that replica has synced.
  if (!shard.primary->is_down) return shard.is_forced ? without : nullptr;
  if (without == nullptr || !any_replica_has_data(shard)) return without;
  return best_of(shard, periods, now, Eligibility::kLinkDownTooLong);
}

}  // namespace skein::sentinel
