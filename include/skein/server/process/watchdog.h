// Implements watchdog-period: logs a stack trace when the main thread has been blocked for too long. It uses
// the process-wide SIGALRM timer, so only one instance may exist.
#pragma once

#include <skein/base/time.h>

namespace skein {

class Watchdog {
 public:
  Watchdog() = default;
  ~Watchdog() { set(milliseconds{0}); }
  Watchdog(const Watchdog&) = delete;
  Watchdog& operator=(const Watchdog&) = delete;

  // Sets the maximum time between calls to feed(). A period of 0 disables the watchdog.
  void set(milliseconds period);
  void feed();

 private:
  milliseconds period_{0};
};

}  // namespace skein
