#include <skein/sentinel/promotion.h>

#include <algorithm>
#include <tuple>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/sentinel/conflict.h>
#include <skein/sentinel/datasets.h>

namespace skein::sentinel {

namespace {

// Returns whether `replica` should be promoted rather than `other`. If the primary is up, the replica catches
// up during the primary's FAILOVER command, so a working disk matters more than the data.
bool ranks_before(const Instance& replica, const Instance& other) {
  if (was_emptied(replica, other) || was_emptied(other, replica)) return replica.has_keys;
  if (replica.priority != other.priority) return replica.priority < other.priority;
  if (!replica.shard.primary->is_down && replica.disk_fails != other.disk_fails) return other.disk_fails;
  if (is_flaw(replica.obstacle) != is_flaw(other.obstacle) &&
      (!replica.shard.primary->is_down || (has_all_writes(replica, other) && has_all_writes(other, replica))))
    return is_flaw(other.obstacle);
  if (has_better_data(replica, other)) return true;
  if (has_better_data(other, replica)) return false;
  const auto tie_breaker = [](const Instance& one) {
    return std::tuple(one.disk_fails, one.run_id.empty(), to_lower(one.run_id));
  };
  return tie_breaker(replica) < tie_breaker(other);
}

bool has_replica(const Shard& shard, const Periods& periods, MonoTime now, Eligibility fitness) {
  return std::ranges::any_of(shard.replicas, [&](const auto& replica) {
    return check_replica(*replica, periods, now) == fitness;
  });
}

std::shared_ptr<Instance> best_of(const Shard& shard, const Periods& periods, MonoTime now,
                                  Eligibility fitness) {
  std::shared_ptr<Instance> best;
  for (const auto& replica : shard.replicas) {
    if (check_replica(*replica, periods, now) != fitness) continue;
    if (best == nullptr || ranks_before(*replica, *best)) best = replica;
  }
  return best;
}

// Returns the server to promote instead of `best`, the best eligible replica, or else `best` itself.
std::shared_ptr<Instance> ahead_of(std::shared_ptr<Instance> best, const Periods& periods, MonoTime now) {
  const Shard& shard = best->shard;
  for (const auto& other : shard.replicas) {
    const Eligibility fitness = check_replica(*other, periods, now);
    // Old data, or data with an unknown replication ID, does not justify a failover. It can still be better
    // than that of an eligible server, such as a former primary that has restarted empty and accepted a
    // write.
    const bool is_usable = fitness == Eligibility::kLinkDownTooLong || fitness == Eligibility::kLacksData;
    const bool has_more_data = shard.primary->is_down && is_usable && other->has_keys && other->history &&
                               other->priority <= best->priority && has_better_data(*other, *best);
    // A server in the primary role reports no priority, and a newly started Sentinel does not know whether an
    // operator has promoted it.
    const auto beats_it = [&](const auto& one) {
      return check_replica(*one, periods, now) == Eligibility::kEligible && has_better_data(*one, *other);
    };
    const bool is_promoted = fitness == Eligibility::kEligible && other->role == Role::kPrimary &&
                             compare_servers(*other, *best) == DatasetOrder::kAhead &&
                             std::ranges::none_of(shard.replicas, beats_it);
    if (has_more_data || is_promoted) best = other;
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
  if (replica.unlinked_for() > most_cut_off) return Eligibility::kLinkDownTooLong;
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
  if (has_replica(shard, periods, now, Eligibility::kEligible) ||
      !has_replica(shard, periods, now, Eligibility::kLacksData))
    return std::nullopt;
  const MonoTime until = primary.went_down + shard.settings.failover_timeout;
  return now < until ? std::optional(until) : std::nullopt;
}

bool has_answered_selection(const Instance& replica) {
  return replica.info_at > replica.shard.step_since &&
         std::ranges::count(replica.link->requests.pending, ReplyUse::kSelection, &PendingReply::use) == 0;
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
