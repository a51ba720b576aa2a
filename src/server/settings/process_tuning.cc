#include "process_tuning.h"

#include <algorithm>

#include <skein/base/memory.h>
#include <skein/base/memory_growth.h>
#include <skein/base/quiet_thread.h>
#include <skein/base/system_filter.h>
#include <skein/config/config.h>
#include <skein/server/log/log.h>
#include <skein/server/process/cpu_list.h>
#include <skein/server/process/job_thread.h>
#include <skein/server/process/process.h>

#include "roles/role.h"

namespace skein {

void ProcessTuning::start() {
  const Settings& settings = parts_.config.settings();
  // Probe now which system calls are allowed. A probe may fork, which is cheap before the dataset is loaded.
  for (const RiskyCall call : {RiskyCall::kCloseRange, RiskyCall::kSetPriority, RiskyCall::kIoRing})
    (void)may_call(call);
  // A snapshot's writer thread cannot log, so its CPU lists are tried here, on a thread that then ends.
  for (const std::string& list : {settings.bgsave_cpulist, settings.aof_rewrite_cpulist}) {
    if (list.empty()) continue;
    Result<void> tried;
    if (auto thread = start_quiet_thread([&] { tried = set_affinity(list); })) thread->join();
    warn_on_error(tried);
  }
  settings.disable_thp ? warn_on_error(refuse_huge_pages()) : request_huge_pages();
  warn_on_error(set_affinity(settings.server_cpulist));
  for (JobThread* const thread : {&parts_.jobs, &parts_.freeing}) {
    if (thread->start()) thread->submit([list = settings.bio_cpulist] { (void)set_affinity(list); });
  }
  apply_allocator_thread();
  apply_watchdog();
}

Result<void> ProcessTuning::apply_oom_score() {
  auto result =
      oom_score_.apply(parts_.config.settings(),
                       parts_.role.is_replica() ? OomScore::Role::kReplica : OomScore::Role::kPrimary);
  if (!result) parts_.log.warning(result.error().message());
  return result;
}

void ProcessTuning::warn_on_error(const Result<void>& done) {
  if (!done) parts_.log.warning(done.error().message());
}

void ProcessTuning::apply_crash_reports() {
  install_crash_reports(parts_.log.descriptor(), parts_.config.settings());
}

void ProcessTuning::apply_allocator_thread() { give_back_in_background(parts_.config->jemalloc_bg_thread); }

// Applies watchdog-period. A nonzero period is raised to at least two cron ticks, because a shorter one would
// trigger the watchdog on a healthy server.
void ProcessTuning::apply_watchdog() {
  const milliseconds period = parts_.config->watchdog_period;
  watchdog_.set(period.count() == 0 ? period : std::max(period, milliseconds{2000 / parts_.config->hz}));
}

}  // namespace skein
