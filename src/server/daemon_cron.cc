// What the node does by time: figures, expiry, limits, the end of a pause.
#include "daemon.h"

#include <skein/base/clock.h>
#include <skein/base/memory.h>
#include <skein/server/process/orphans.h>

namespace skein {

namespace {
// How often a second: `hz`, and more with many clients, whose time-outs are looked at, as redis.
int cron_frequency(const Settings& settings, std::size_t clients) {
  constexpr std::size_t kClientsEach = 200;
  constexpr int kMost = 500;
  int hz = std::max(settings.hz, 1);
  while (settings.dynamic_hz && hz < kMost && clients / static_cast<std::size_t>(hz) > kClientsEach)
    hz = std::min(2 * hz, kMost);
  return hz;
}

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

void Daemon::cron_later() {
  cron_timer_.expires_after(std::chrono::milliseconds(1000 / hz_));
  cron_timer_.async_wait([this](const asio::error_code& error) {
    if (error) return;
    cron();
    cron_later();
  });
}

void Daemon::cron() {
  begin_turn();
  watchdog_.feed();
  if (cron_pauses_) return;
  ++cron_rounds_;
  hz_ = cron_frequency(config_.settings(), front_.turns.count());
  const MonoTime now = front_.facts.now.mono;
  peak_memory_ = std::max<std::uint64_t>(peak_memory_, allocated_bytes());
  if (cron_rounds_ % static_cast<std::uint64_t>(hz_) == 1 % hz_) {
    tick_clock_.refine();
    front_.facts.ticks_per_micro = tick_clock_.per_micro();
    apply_limits();
    log_.tell_left_out();
    collect_orphans([this](pid_t child) {
      return snapshots_.is_child(child) || (sentinel_ != nullptr && sentinel_->runs_script(child));
    });
  }
  front_.on_cron(now);
  if (active_expire_ && !loading_.is_loading() && keyspace_.context().delete_expired) expire_keys();
  snapshots_.on_cron(now);
  replication_.on_cron(front_.facts.now);
  append_only_.on_cron(now);
  judge_ending();
  judge_resignation();
  if (front_.waiting.has(SuspendReason::kNoLease)) follow_lease();
  refresh_gates();
  end_turn();
}

// Sweeps on while it finds much and has time. How fast a round through a database goes
// follows from its size: a tenth of its buckets each second at least.
void Daemon::expire_keys() {
  const MonoTime start = read_boot_clock();
  const ExpireEffort effort(config_->active_expire_effort);
  const std::chrono::duration<double, std::micro> period(1e6 / hz_);
  for (int i = 0; i < keyspace_.count(); ++i) {
    Database& db = keyspace_.db(i);
    if (db.expiring() == 0) continue;
    // However many there are, in ten seconds each has been looked at.
    const std::size_t least = db.bucket_count() / static_cast<std::size_t>(10 * hz_) + kExpireStep;
    const std::uint64_t rounds = db.expiry_rounds();
    std::size_t looked = 0;
    for (;;) {
      const std::size_t found = db.expire_some(kExpireStep);
      looked += kExpireStep;
      const auto took = read_boot_clock() - start;
      if (took > period * effort.share) {
        ++expire_time_cap_reached_;
        break;
      }
      const bool is_worth_it = static_cast<double>(found) >= kExpireStep * effort.dead;
      if (looked >= least && took > period * effort.usual && !is_worth_it) break;
      // The first may have been the end of a round.
      if (db.expiry_rounds() > rounds + 1) break;
    }
  }
  const auto took = std::chrono::duration_cast<microseconds>(read_boot_clock() - start);
  expire_cycle_micros_ += static_cast<std::uint64_t>(took.count());
  front_.stats.events.add("expire-cycle", took, front_.facts.now.wall);
}

}  // namespace skein
