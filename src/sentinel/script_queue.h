// Schedules the notification and client-reconfig scripts, retries those that fail, and kills those that run
// for too long.
#pragma once

#include <cstddef>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/time.h>
#include <skein/sentinel/effects.h>
#include <skein/sentinel/settings.h>

namespace skein::sentinel {

class ScriptQueue {
 public:
  static constexpr std::size_t kMaxRunning = 16;
  static constexpr std::size_t kMaxQueued = 256;
  static constexpr int kMaxTries = 10;

  struct Job {
    ScriptId id;
    std::vector<std::string> words;  // The script's path, followed by its arguments.
    int tries = 0;
    bool runs = false;
    long process = 0;
    MonoTime at{};  // The start time if the script is running, otherwise the time of its next retry.
  };
  // A script's exit status: the signal that killed it, or its exit code.
  struct End {
    int signal = 0;
    int code = 0;
  };

  // Queues a script. If the queue is full, drops the oldest script that is not running.
  void add(std::vector<std::string> words);

  void tick(const Periods& periods, MonoTime now, Effects& effects);
  void on_started(ScriptId script, long process, Effects& effects);
  // Called when the script's process could not be created.
  void on_failed(ScriptId script, Effects& effects);
  void on_ended(ScriptId script, End end, const Periods& periods, MonoTime now, Effects& effects);

  [[nodiscard]] const std::deque<Job>& jobs() const { return jobs_; }
  [[nodiscard]] std::size_t running() const;

 private:
  [[nodiscard]] std::deque<Job>::iterator find(ScriptId script);

  std::deque<Job> jobs_;
  std::uint64_t last_ = 0;
};

}  // namespace skein::sentinel
