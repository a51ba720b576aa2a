#include <skein/server/process/watchdog.h>

#include <sys/time.h>

#include <atomic>
#include <cerrno>
#include <csignal>

#include <skein/base/clock.h>
#include <skein/server/process/process.h>

namespace skein {

namespace {

// The signal handler reads these values. Both are in nanoseconds of the boot clock.
std::atomic<std::int64_t> fed_at{0};
std::atomic<std::int64_t> longest{0};

std::int64_t now_ns() { return read_boot_clock().time_since_epoch().count(); }

void on_alarm(int) {
  const int error = errno;
  if (now_ns() - fed_at.load() > longest.load()) {
    write_to_log("\n--- WATCHDOG TIMER EXPIRED ---\n");
    write_backtrace();
    write_to_log("------\n");
  }
  errno = error;
}

}  // namespace

void Watchdog::set(milliseconds period) {
  if (period == period_) return;
  period_ = period;
  feed();
  longest = std::chrono::nanoseconds(period).count();
  if (period.count() > 0) {
    struct sigaction action {};
    action.sa_handler = on_alarm;
    action.sa_flags = SA_RESTART;
    sigemptyset(&action.sa_mask);
    ::sigaction(SIGALRM, &action, nullptr);
  }
  const timeval interval{period.count() / 1000, period.count() % 1000 * 1000};
  const itimerval timer{interval, interval};
  ::setitimer(ITIMER_REAL, &timer, nullptr);
}

void Watchdog::feed() { fed_at = now_ns(); }

}  // namespace skein
