// The settings of the process and of its children: processors, huge pages, the OOM score, the watchdog.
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
    const Role& role;
  };
  explicit ProcessTuning(Parts parts) : parts_(parts) {}

  // Once, before anything else.
  void start();
  // By the role at the moment. Says in the log why it could not.
  Result<void> apply_oom_score();
  void apply_crash_reports();
  void apply_allocator_thread();
  void apply_watchdog();
  void feed_watchdog() { watchdog_.feed(); }
  void tune_child(pid_t child, bool rewrites);

 private:
  void warn_unless(const Result<void>& done);

  Parts parts_;
  OomScore oom_score_;
  Watchdog watchdog_;
};

}  // namespace skein
