#include "cron.h"

#include <algorithm>
#include <utility>

#include <skein/base/memory.h>
#include <skein/config/config.h>
#include <skein/server/append_only/append_only.h>
#include <skein/server/clients/turn.h>
#include <skein/server/log/log.h>
#include <skein/server/process/orphans.h>
#include <skein/server/process/tick_clock.h>
#include <skein/server/replication/replication.h>
#include <skein/server/sentinel/sentinel_runner.h>
#include <skein/server/snapshots/loading.h>
#include <skein/server/snapshots/snapshots.h>

#include "front.h"
#include "life/role_changes.h"
#include "life/service_status.h"
#include "life/shutdown.h"
#include "node/active_expiry.h"
#include "node/certificates.h"
#include "node/forked_debugging.h"
#include "node/gatekeeper.h"
#include "node/lease_watch.h"
#include "node/process_tuning.h"
#include "setting_effects.h"

namespace skein {

int cron_frequency(const Settings& settings, std::size_t clients) {
  constexpr std::size_t kClientsEach = 200;
  constexpr int kMost = 500;
  int hz = std::max(settings.hz, 1);
  while (settings.dynamic_hz && hz < kMost && clients / static_cast<std::size_t>(hz) > kClientsEach)
    hz = std::min(2 * hz, kMost);
  return hz;
}

void Cron::run_later() {
  timer_.expires_after(std::chrono::milliseconds(1000 / hz_));
  timer_.async_wait([this](const asio::error_code& error) {
    if (error) return;
    run();
    run_later();
  });
}

void Cron::run() {
  parts_.turn.begin();
  parts_.tuning.feed_watchdog();
  parts_.status.publish_readiness();
  if (is_paused_) return;
  if (parts_.turn.is_held()) {
    const MonoTime held_now = parts_.front.facts.now.mono;
    parts_.replication.keep_alive(held_now);
    parts_.append_only.keep_file(held_now);
    parts_.front.turns.check_limits(held_now);
    parts_.turn.end();
    if (std::exchange(owes_round_, true)) return;
    return parts_.turn.postpone([this] {
      owes_round_ = false;
      run();
    });
  }
  ++rounds_;
  hz_ = cron_frequency(parts_.config.settings(), parts_.front.turns.count());
  const MonoTime now = parts_.front.facts.now.mono;
  note_memory(allocated_bytes());
  if (rounds_ % static_cast<std::uint64_t>(hz_) == 1 % hz_) once_a_second();
  parts_.front.on_cron(now);
  if (const auto took = parts_.loading.is_loading() ? std::nullopt : parts_.expiry.sweep(hz_))
    parts_.front.stats.events.add("expire-cycle", *took, parts_.front.facts.now.wall);
  parts_.snapshots.on_cron(now);
  parts_.replication.on_cron(parts_.front.facts.now);
  parts_.append_only.on_cron(now);
  parts_.shutdown.judge();
  parts_.role_changes.judge_resignation();
  if (parts_.front.waiting.has(SuspendReason::kNoLease)) parts_.lease.follow();
  if (parts_.front.waiting.has(SuspendReason::kSeeds)) parts_.front.resume_later(SuspendReason::kSeeds);
  parts_.gatekeeper.refresh();
  parts_.status.refresh();
  parts_.turn.end();
}

void Cron::once_a_second() {
  parts_.tick_clock.refine();
  parts_.settings_effects.apply_limits();
  parts_.log.tell_left_out();
  parts_.certificates.on_cron(parts_.front.facts.now.mono);
  collect_orphans([this](pid_t child) {
    return parts_.snapshots.is_child(child) || parts_.debug_forks.is_child(child) ||
           (parts_.sentinel != nullptr && parts_.sentinel->runs_script(child));
  });
}

}  // namespace skein
