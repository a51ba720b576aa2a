#include "cron.h"

#include <algorithm>

#include <skein/config/config.h>
#include <skein/net/tick_deadline.h>
#include <skein/server/clients/client_turns.h>
#include <skein/server/clients/turn.h>

namespace skein {

int cron_frequency(const Settings& settings, std::size_t clients) {
  constexpr std::size_t kClientsEach = 200;
  constexpr int kMost = 500;
  int hz = std::max(settings.hz, 1);
  while (settings.dynamic_hz && hz < kMost && clients / static_cast<std::size_t>(hz) > kClientsEach)
    hz = std::min(2 * hz, kMost);
  return hz;
}

void Cron::start() {
  timer_.expires_at(next_tick_deadline(std::chrono::milliseconds(1000 / hz_)));
  timer_.async_wait([this](const asio::error_code& error) {
    if (error) return;
    run();
    start();
  });
}

void Cron::run() {
  parts_.turn.begin();
  run_tasks(When::kAlways);
  if (is_paused_) return;
  if (parts_.turn.is_held()) {
    run_tasks(When::kDuringScript);
    parts_.turn.end();
    if (std::exchange(is_postponed_, true)) return;
    return parts_.turn.postpone([this] {
      is_postponed_ = false;
      run();
    });
  }
  hz_ = cron_frequency(parts_.config.settings(), parts_.turns.count());
  if (++ticks_ % static_cast<std::uint64_t>(hz_) == 1 % hz_) run_tasks(When::kEverySecond);
  run_tasks(When::kEveryTick);
  parts_.turn.end();
}

void Cron::run_tasks(When due) {
  const MonoTime now = parts_.facts.now.mono;
  for (const auto& [when, task] : tasks_) {
    if (when == due) task(now);
  }
}

}  // namespace skein
