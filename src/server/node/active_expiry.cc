#include "active_expiry.h"

#include <skein/base/clock.h>
#include <skein/config/config.h>
#include <skein/keyspace/keyspace.h>

namespace skein {

namespace {
// How hard expired keys are looked for, by active-expire-effort, with redis's steps.
struct ExpireEffort {
  explicit ExpireEffort(int effort)
      : share(0.25 + 0.02 * (effort - 1)), usual(0.005 * effort), dead(0.02 * (11 - effort)) {}
  double share;  // of each cron period, what it may take at most
  double usual;  // of it, what it takes whatever is found: three million keys are gone round twice a second
  double dead;   // so many dead keys a bucket are worth going on for
};
constexpr std::size_t kExpireStep = 512;  // buckets between two looks at the clock
}  // namespace

// Sweeps on while it finds much and has time. How fast a round through a database goes
// follows from its size: a tenth of its buckets each second at least.
std::optional<microseconds> ActiveExpiry::sweep(int hz) {
  if (!is_on_) return std::nullopt;
  const MonoTime start = read_boot_clock();
  const ExpireEffort effort(parts_.config->active_expire_effort);
  const std::chrono::duration<double, std::micro> period(1e6 / hz);
  while (on_replica_.expire_next()) {
    if (read_boot_clock() - start > period * effort.share) break;
  }
  if (!parts_.keyspace.context().rules.delete_expired) return std::nullopt;
  for (int i = 0; i < parts_.keyspace.count(); ++i) {
    Database& db = parts_.keyspace.db(i);
    // Fields leave half of the time to keys, where any of those expire.
    const auto for_fields = period * effort.share * (db.expiring() > 0 ? 0.5 : 1.0);
    while (db.expire_some_fields()) {
      if (read_boot_clock() - start <= for_fields) continue;
      ++cut_short_;
      break;
    }
    if (db.expiring() == 0) continue;
    // However many there are, in ten seconds each has been looked at.
    const std::size_t least = db.bucket_count() / static_cast<std::size_t>(10 * hz) + kExpireStep;
    const std::uint64_t rounds = db.expiry_rounds();
    std::size_t looked = 0;
    for (;;) {
      const std::size_t found = db.expire_some(kExpireStep);
      looked += kExpireStep;
      const auto took = read_boot_clock() - start;
      if (took > period * effort.share) {
        ++cut_short_;
        break;
      }
      const bool is_worth_it = static_cast<double>(found) >= kExpireStep * effort.dead;
      if (looked >= least && took > period * effort.usual && !is_worth_it) break;
      // The first may have been the end of a round.
      if (db.expiry_rounds() > rounds + 1) break;
    }
  }
  const auto took = std::chrono::duration_cast<microseconds>(read_boot_clock() - start);
  time_spent_ += took;
  return took;
}

}  // namespace skein
