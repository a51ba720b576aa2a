#include "active_expiry.h"

#include <skein/base/clock.h>
#include <skein/config/config.h>
#include <skein/keyspace/keyspace.h>
#include <skein/server/snapshots/loading.h>
#include <skein/stats/command_stats.h>

namespace skein {

namespace {
// The limits of an expire cycle. As in Redis, they change linearly with active-expire-effort.
struct ExpireEffort {
  explicit ExpireEffort(int effort)
      : max_share(0.25 + 0.02 * (effort - 1)), min_share(0.005 * effort), min_expired(0.02 * (11 - effort)) {}
  // The slices of a cycle use at most this fraction of the main thread's time.
  double max_share;
  // A cycle may use this fraction of the cron period even if it finds few expired keys. That is enough to
  // scan three million keys twice a second.
  double min_share;
  // A cycle continues while it finds at least this many expired keys per bucket.
  double min_expired;
};
// A cycle scans this many buckets between two reads of the clock.
constexpr std::size_t kExpireStep = 64;
// A cycle scans at least this many buckets of each database.
constexpr std::size_t kMinBuckets = 512;
}  // namespace

bool ActiveExpiry::sweep(int hz) {
  // If the previous cycle did not finish, start with the next database, so that one large database cannot
  // starve the others.
  if (cycle_.databases_left > 0) {
    ++time_cap_hits_;
    go_to_next_database();
  }
  cycle_ = {.hz = hz, .databases_left = parts_.keyspace.count()};
  run_slice();
  return is_on_ && !parts_.loading.is_loading() && parts_.keyspace.context().rules.delete_expired;
}

void ActiveExpiry::go_to_next_database() {
  db_ = (db_ + 1) % parts_.keyspace.count();
  --cycle_.databases_left;
  cycle_.scanned = 0;
}

bool ActiveExpiry::run_slice() {
  const bool may_run = is_on_ && !parts_.loading.is_loading();
  if (!may_run || !parts_.keyspace.context().rules.delete_expired) cycle_.databases_left = 0;
  if (!may_run) return false;
  const MonoTime start = read_boot_clock();
  const microseconds before = cycle_.took;
  bool has_more = true;
  while (has_more && cycle_.took - before < SliceTimer::kSlice) {
    if (!on_replica_.expire_next()) {
      has_more = cycle_.databases_left > 0;
      if (has_more && !step(parts_.keyspace.db(db_))) go_to_next_database();
    }
    cycle_.took = before + std::chrono::duration_cast<microseconds>(read_boot_clock() - start);
  }
  const microseconds took = cycle_.took - before;
  time_spent_ += took;
  parts_.stats.events.add("expire-cycle", took, parts_.keyspace.context().now);
  if (has_more) slices_.schedule(took, ExpireEffort(parts_.config->active_expire_effort).max_share);
  return has_more;
}

// The scan continues while it finds many expired keys. Otherwise each cycle scans at least enough buckets to
// visit every key of the database once every ten seconds.
bool ActiveExpiry::step(Database& db) {
  const bool had_fields = db.expire_some_fields();
  if (db.expiring() == 0) return had_fields;
  // While no key is due, one step per cycle is enough to keep the average TTL up to date.
  if (cycle_.scanned > 0 && !db.may_have_expired()) return had_fields;
  if (cycle_.scanned == 0) cycle_.rounds_before = db.expiry_rounds();
  // Stop when the scan cursor has wrapped around twice. One wrap does not prove that every key was visited,
  // because the scan may have begun in the middle of the table.
  if (db.expiry_rounds() > cycle_.rounds_before + 1) return had_fields;
  const ExpireEffort effort(parts_.config->active_expire_effort);
  const std::chrono::duration<double> period(1.0 / cycle_.hz);
  const std::size_t min_buckets = db.bucket_count() / static_cast<std::size_t>(10 * cycle_.hz) + kMinBuckets;
  const std::size_t found = db.expire_some(kExpireStep);
  cycle_.scanned += kExpireStep;
  return had_fields || static_cast<double>(found) >= kExpireStep * effort.min_expired ||
         cycle_.scanned < min_buckets || cycle_.took <= period * effort.min_share;
}

}  // namespace skein
