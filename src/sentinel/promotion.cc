#include <skein/sentinel/promotion.h>

#include <algorithm>
#include <tuple>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/sentinel/rivalry.h>

namespace skein::sentinel {

namespace {

// A primary that hands over lets its heir catch up, so that offsets matter less than a disk that takes
// writes.
auto rank(const Instance& replica) {
  const bool catches_up = !replica.shard.primary->is_down;
  return std::tuple(replica.priority, catches_up && replica.disk_fails, UINT64_MAX - replica.offset,
                    replica.disk_fails, replica.run_id.empty(), to_lower(replica.run_id));
}

std::shared_ptr<Instance> best_of(const Shard& shard, const Periods& periods, MonoTime now, Fitness fitness) {
  std::shared_ptr<Instance> best;
  for (const auto& replica : shard.replicas) {
    if (judge_fitness(*replica, periods, now) != fitness) continue;
    if (best == nullptr || rank(*replica) < rank(*best)) best = replica;
  }
  return best;
}

// A replica that says it is a primary tells no offset, and a Sentinel that has just started knows of no
// promotion. Its history shows whether it has all that the best one has, and more.
std::shared_ptr<Instance> ahead_of(std::shared_ptr<Instance> best, const Periods& periods, MonoTime now) {
  for (const auto& other : best->shard.replicas) {
    if (other->role != Role::kPrimary || !other->history || !best->history) continue;
    if (judge_fitness(*other, periods, now) != Fitness::kFit) continue;
    History behind = *best->history;
    // A redis-server that has only read its dump has no backlog, but a replica's offset is exact.
    behind.counts_writes |= best->role == Role::kReplica;
    if (other->history->holds(behind) && !behind.holds(*other->history)) best = other;
  }
  return best;
}

// A replica with data would follow one without them, and throw them away.
bool somebody_has_data(const Shard& shard) {
  return std::any_of(shard.replicas.begin(), shard.replicas.end(), [](const auto& replica) {
    return !replica->is_down && replica->info_at && (replica->is_loading || !replica->lacks_data);
  });
}

}  // namespace

std::string_view fitness_text(Fitness fitness) {
  switch (fitness) {
    case Fitness::kFit: return "can be promoted";
    case Fitness::kUnrelated: return "is not known to have the data of this primary";
    case Fitness::kDown: return "is down";
    case Fitness::kDisconnected: return "cannot be reached";
    case Fitness::kSilent: return "has not answered the last PINGs";
    case Fitness::kNeverPromoted: return "has replica-priority 0, which means never";
    case Fitness::kInfoTooOld: return "has not said for some time how it is (INFO)";
    case Fitness::kCutOffTooLong: return "has been without its primary for too long";
    case Fitness::kLoading: return "is loading its data";
    case Fitness::kLacksData: return "has not got the data of its primary yet";
    case Fitness::kUndecided: return "has other writes than its former primary: a person decides";
  }
  return "";
}

Fitness judge_fitness(const Instance& replica, const Periods& periods, MonoTime now) {
  const Shard& shard = replica.shard;
  const Instance& primary = *shard.primary;
  if (replica.membership.is_excluded()) return Fitness::kUnrelated;
  if (replica.is_down) return Fitness::kDown;
  if (!replica.link->is_whole()) return Fitness::kDisconnected;
  if (now - replica.link->last_good > 5 * periods.ping) return Fitness::kSilent;
  if (replica.priority == 0) return Fitness::kNeverPromoted;
  if (replica.rivalry == Rivalry::kBothWrote && !shard.is_forced) return Fitness::kUndecided;
  const nanoseconds fresh = primary.is_down && !primary.goodbye ? 5 * periods.ping : 3 * periods.info;
  if (!replica.info_at || now - *replica.info_at > fresh) return Fitness::kInfoTooOld;
  nanoseconds most_cut_off = 10 * shard.settings.down_after;
  const bool was_away_unseen =
      primary.away_since && primary.lost_data && *primary.lost_data + shard.settings.failover_timeout > now;
  if (primary.is_down) most_cut_off += now - (was_away_unseen ? *primary.away_since : primary.went_down);
  if (replica.link_down > most_cut_off) return Fitness::kCutOffTooLong;
  if (replica.is_loading) return Fitness::kLoading;
  if (replica.lacks_data) return Fitness::kLacksData;
  return Fitness::kFit;
}

std::string reasons_against(const Shard& shard, const Periods& periods, MonoTime now) {
  std::string reasons;
  for (const auto& replica : shard.replicas) {
    const Address& address = replica->address;
    reasons += fmt::format("{}{}:{} {}", reasons.empty() ? "" : "; ", address.host, address.port,
                           fitness_text(judge_fitness(*replica, periods, now)));
  }
  return reasons;
}

std::shared_ptr<Instance> find_successor(const Shard& shard) {
  for (const auto& replica : shard.replicas) {
    if (replica->role == Role::kPrimary && shard.primary->follows(replica->address)) return replica;
  }
  return nullptr;
}

std::optional<MonoTime> data_awaited_until(const Shard& shard, const Periods& periods, MonoTime now) {
  const Instance& primary = *shard.primary;
  if (!primary.is_down || shard.is_forced || find_heir_by_hand(shard) != nullptr) return std::nullopt;
  if (best_of(shard, periods, now, Fitness::kFit) != nullptr ||
      best_of(shard, periods, now, Fitness::kLacksData) == nullptr)
    return std::nullopt;
  const MonoTime until = primary.went_down + shard.settings.failover_timeout;
  return now < until ? std::optional(until) : std::nullopt;
}

std::shared_ptr<Instance> choose_replica(const Shard& shard, const Periods& periods, MonoTime now) {
  if (auto heir = find_heir_by_hand(shard); heir != nullptr) return heir;
  auto best = find_successor(shard);
  if (best != nullptr) {
    // The primary copies from it, whatever there is.
    const Fitness fitness = judge_fitness(*best, periods, now);
    if (fitness == Fitness::kFit || fitness == Fitness::kLacksData) return best;
  }
  best = best_of(shard, periods, now, Fitness::kFit);
  if (best != nullptr) return ahead_of(best, periods, now);
  if (data_awaited_until(shard, periods, now)) return nullptr;
  auto without = best_of(shard, periods, now, Fitness::kLacksData);
  // A primary that answers has the data. Where a person wants it, it hands over to whoever has got them by
  // then.
  if (!shard.primary->is_down) return shard.is_forced ? without : nullptr;
  if (without == nullptr || !somebody_has_data(shard)) return without;
  return best_of(shard, periods, now, Fitness::kCutOffTooLong);
}

}  // namespace skein::sentinel
