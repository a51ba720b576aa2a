// Collects the build details, CPU time and state of the process for INFO and DOCTOR.
#include <sys/resource.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <fmt/format.h>

#include <skein/base/concat.h>
#include <skein/server/clients/gates/gate_mask.h>
#include <skein/server/sentinel/sentinel_handover.h>
#include <skein/services/long_calls.h>
#include <skein/session/session.h>

#include "cron.h"
#include "process_info.h"
#include "reports.h"
#include "shutdown/shutdown_state.h"
#include "status/service_status.h"

namespace skein {

namespace {

// DOCTOR reports a failed shutdown for this long, which gives the operator enough time to notice it.
constexpr std::chrono::hours kReportRefusalFor{1};

milliseconds non_negative_ms(nanoseconds span) {
  return std::max(std::chrono::duration_cast<milliseconds>(span), milliseconds{0});
}

std::string system_name() {
  utsname name{};
  uname(&name);
  return fmt::format("{} {} {}", name.sysname, name.release, name.machine);
}

// Returns the system time and the user time in seconds.
std::pair<double, double> read_cpu_seconds(int who) {
  const auto to_seconds = [](const timeval& time) {
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
  };
  rusage usage{};
  getrusage(who, &usage);
  return {to_seconds(usage.ru_stime), to_seconds(usage.ru_utime)};
}

}  // namespace

void ProcessReport::fill(InfoFacts& facts, unsigned wanted) const {
  facts.startup_memory = parts_.process.startup_memory;
  if (const auto& until = parts_.sentinels.write_fence().refuses_until())
    facts.resigned_seconds =
        std::max<std::int64_t>(std::chrono::ceil<seconds>(*until - read_boot_clock()).count(), 1);
  if ((wanted & info_part::kServer) != 0) fill_server(facts);
  if ((wanted & info_part::kCpu) == 0) return;
  std::tie(facts.cpu_system, facts.cpu_user) = read_cpu_seconds(RUSAGE_SELF);
  std::tie(facts.cpu_system_children, facts.cpu_user_children) = read_cpu_seconds(RUSAGE_CHILDREN);
  std::tie(facts.cpu_system_main_thread, facts.cpu_user_main_thread) = read_cpu_seconds(RUSAGE_THREAD);
}

void ProcessReport::fill_server(InfoFacts& facts) const {
  facts.executable = parts_.process.executable;
  facts.commit = parts_.process.build.commit;
  facts.commit_modified = parts_.process.build.modified;
  facts.commit_time = parts_.process.build.time;
  if (build_id_.empty()) build_id_ = build_id(parts_.process.build);
  facts.build_id = build_id_;
  facts.config_file = parts_.process.config_file;
  facts.run_id = parts_.process.run_id;
  if (const Readiness readiness = parts_.status.readiness(); readiness != Readiness::kReady)
    facts.not_ready_reason = readiness_name(readiness);
  static const std::string kSystem = system_name();
  facts.os = kSystem;
  facts.multiplexing_api = "epoll";
  facts.compiler_version = concat({__GNUC__, ".", __GNUC_MINOR__, ".", __GNUC_PATCHLEVEL__});
  facts.supervised = parts_.process.supervised;
  facts.process_id = getpid();
  facts.uptime_seconds = std::chrono::duration_cast<seconds>(read_boot_clock() - started_).count();
  facts.wall_micros = read_wall_micros();
  facts.hz = parts_.cron.hz();
  if (parts_.stopping.ending.is_under_way()) {
    facts.shutdown_in_millis =
        std::chrono::duration_cast<milliseconds>(parts_.stopping.ending.deadline() - read_boot_clock())
            .count();
  }
}

void ProcessReport::fill(NodeCondition& node) const {
  const MonoTime now = read_boot_clock();
  if (const bool of_all = parts_.gates.holds(GateCause::kAllPaused);
      of_all || parts_.gates.holds(GateCause::kWritesPaused)) {
    node.pause = {.of_all = of_all, .left = non_negative_ms(parts_.facts.pause_until - now)};
  }
  if (const RunningScript* work = parts_.long_calls.work()) {
    node.script = {.name = std::string(work->name),
                   .client = work->call.session.address,
                   .runs_for = non_negative_ms(now - work->call.now.mono),
                   .kill_command = std::string(work->kill_command()),
                   .has_written = work->has_written,
                   .refuses = !parts_.facts.busy_refusal.empty()};
  }
  if (const IoThreadPlan& threads = parts_.process.io_threads; threads.is_capped())
    node.capped_io_threads = {.configured = threads.configured, .cores = threads.threads};
  if (const auto& until = parts_.sentinels.write_fence().refuses_until())
    node.resigned_for = non_negative_ms(*until - parts_.facts.now.mono);
  if (parts_.stopping.ending.is_under_way())
    node.shutdown_in = non_negative_ms(parts_.stopping.ending.deadline() - now);
  if (parts_.stopping.refused_at && now - *parts_.stopping.refused_at < kReportRefusalFor)
    node.shutdown_refused_ago = non_negative_ms(now - *parts_.stopping.refused_at);
  node.shutdown_was_unsafe = parts_.stopping.was_unsafe;
}

}  // namespace skein
