// Applies operating system settings to the process: CPU affinity, transparent huge pages,
// the OOM score and the watchdog.
#pragma once

#include <skein/server/process/oom_score.h>
#include <skein/server/process/watchdog.h>

namespace skein {

class Config;
class JobThread;
class Log;
class Role;

class ProcessTuning {
 public:
  struct Parts {
    const Config& config;
    Log& log;
    JobThread& jobs;
    JobThread& freeing;
    const Role& role;
  };
  explicit ProcessTuning(Parts parts) : parts_(parts) {}

  // Applies the initial settings. It must be called once, as the first step of startup.
  void start();
  // Sets oom_score_adj for the current role. A failure is both logged and returned.
  Result<void> apply_oom_score();
  void apply_crash_reports();
  void apply_allocator_thread();
  void apply_watchdog();
  void feed_watchdog() { watchdog_.feed(); }

 private:
  void warn_on_error(const Result<void>& done);

  Parts parts_;
  OomScore oom_score_;
  Watchdog watchdog_;
};

}  // namespace skein
