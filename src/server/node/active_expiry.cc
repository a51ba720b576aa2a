#include "active_expiry.h"

#include <skein/base/clock.h>
#include <skein/config/config.h>
#include <skein/keyspace/keyspace.h>

namespace skein {

namespace {
// Derives the limits of an expire cycle from active-expire-effort, in the same steps as Redis.
struct ExpireEffort {
  explicit ExpireEffort(int effort)
      : max_share(0.25 + 0.02 * (effort - 1)), min_share(0.005 * effort), min_expired(0.02 * (11 - effort)) {}
  // A cycle may use at most this fraction of the cron period.
  double max_share;
  // A cycle may use this fraction of the cron period even if it finds few expired keys. That is enough to
  // scan three million keys twice a second.
  double min_share;
  // A cycle continues while it finds at least this many expired keys per bucket.
  double min_expired;
};
// A cycle scans this many buckets between two reads of the clock.
constexpr std::size_t kExpireStep = 512;
}  // namespace

// The scan continues while it finds many expired keys and has time left. It aims to cover at least a tenth of
// each database's buckets per second.
std::optional<microseconds> ActiveExpiry::sweep(int hz) {
  if (!is_on_) return std::nullopt;
  const MonoTime start = read_boot_clock();
  const ExpireEffort effort(parts_.config->active_expire_effort);
  const std::chrono::duration<double, std::micro> period(1e6 / hz);
  while (on_replica_.expire_next()) {
    if (read_boot_clock() - start > period * effort.max_share) break;
  }
  if (!parts_.keyspace.context().rules.delete_expired) return std::nullopt;
  for (int i = 0; i < parts_.keyspace.count(); ++i) {
    Database& db = parts_.keyspace.db(i);
    // If any keys have a TTL, hash field expiry gets only half of the time budget.
    const auto for_fields = period * effort.max_share * (db.expiring() > 0 ? 0.5 : 1.0);
    while (db.expire_some_fields()) {
      if (read_boot_clock() - start <= for_fields) continue;
      ++time_cap_hits_;
      break;
    }
    if (db.expiring() == 0) continue;
    // This minimum makes a full scan take at most ten seconds, whatever the size of the database.
    const std::size_t min_buckets = db.bucket_count() / static_cast<std::size_t>(10 * hz) + kExpireStep;
    const std::uint64_t rounds = db.expiry_rounds();
    std::size_t scanned = 0;
    for (;;) {
      const std::size_t found = db.expire_some(kExpireStep);
      scanned += kExpireStep;
      const auto took = read_boot_clock() - start;
      if (took > period * effort.max_share) {
        ++time_cap_hits_;
        break;
      }
      const bool is_worth_it = static_cast<double>(found) >= kExpireStep * effort.min_expired;
      if (scanned >= min_buckets && took > period * effort.min_share && !is_worth_it) break;
      // Stop when the cursor wraps for the second time, because the first wrap may have ended only a partial
      // scan.
      if (db.expiry_rounds() > rounds + 1) break;
    }
  }
  const auto took = std::chrono::duration_cast<microseconds>(read_boot_clock() - start);
  time_spent_ += took;
  return took;
}

}  // namespace skein
