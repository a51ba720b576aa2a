#include "script_queue.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace skein::sentinel {

namespace {

// The retry delay starts at 30 s by default and doubles after each attempt.
milliseconds retry_delay(const Periods& periods, int tries) {
  return periods.script_retry * (1 << (tries - 1));
}

}  // namespace

void ScriptQueue::add(std::vector<std::string> words) {
  jobs_.push_back({.id = {++last_}, .words = std::move(words)});
  if (jobs_.size() <= kMaxQueued) return;
  const auto oldest = std::find_if(jobs_.begin(), jobs_.end(), [](const Job& job) { return !job.runs; });
  if (oldest != jobs_.end()) jobs_.erase(oldest);
}

std::size_t ScriptQueue::running() const {
  return static_cast<std::size_t>(
      std::count_if(jobs_.begin(), jobs_.end(), [](const Job& job) { return job.runs; }));
}

std::deque<ScriptQueue::Job>::iterator ScriptQueue::find(ScriptId script) {
  return std::find_if(jobs_.begin(), jobs_.end(), [&](const Job& job) { return job.id == script; });
}

void ScriptQueue::tick(const Periods& periods, MonoTime now, Effects& effects) {
  std::size_t runs = running();
  for (Job& job : jobs_) {
    if (job.runs && now - job.at > periods.script_runtime && job.process != 0) {
      effects.emplace_back(
          Event{Level::kWarning, "-script-timeout", fmt::format("{} {}", job.words[0], job.process)});
      effects.emplace_back(KillScript{job.id});
    }
    if (job.runs || runs == kMaxRunning || (job.tries > 0 && job.at > now)) continue;
    job.runs = true;
    job.at = now;
    ++job.tries;
    ++runs;
    effects.emplace_back(StartScript{job.id, job.words});
  }
}

void ScriptQueue::on_started(ScriptId script, long process, Effects& effects) {
  const auto job = find(script);
  if (job == jobs_.end()) return;
  job->process = process;
  effects.emplace_back(Event{Level::kDebug, "+script-child", fmt::format("{}", process)});
}

void ScriptQueue::on_failed(ScriptId script, Effects& effects) {
  const auto job = find(script);
  if (job == jobs_.end()) return;
  job->runs = false;
  // Report signal 99 and exit code 0, as redis-sentinel does when fork fails.
  effects.emplace_back(Event{Level::kWarning, "-script-error", fmt::format("{} 99 0", job->words[0])});
  if (job->tries == kMaxTries) jobs_.erase(job);
}

void ScriptQueue::on_ended(ScriptId script, End end, const Periods& periods, MonoTime now, Effects& effects) {
  const auto job = find(script);
  if (job == jobs_.end()) return;
  effects.emplace_back(
      Event{Level::kDebug, "-script-child", fmt::format("{} {} {}", job->process, end.code, end.signal)});
  // Retry a script that was killed by a signal or exited with code 1.
  if ((end.signal != 0 || end.code == 1) && job->tries < kMaxTries) {
    job->runs = false;
    job->process = 0;
    job->at = now + retry_delay(periods, job->tries);
    return;
  }
  if (end.signal != 0 || end.code != 0) {
    effects.emplace_back(Event{Level::kWarning, "-script-error",
                               fmt::format("{} {} {}", job->words[0], end.signal, end.code)});
  }
  jobs_.erase(job);
}

}  // namespace skein::sentinel
