// The figures INFO shows that only the running process knows.
#include "daemon.h"

#include <sys/resource.h>
#include <sys/utsname.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <fstream>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/base/memory.h>

namespace skein {

namespace {

double seconds_of(const timeval& time) {
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
}

std::uint64_t resident_bytes() {
  std::ifstream statm("/proc/self/statm");
  std::uint64_t total = 0;
  std::uint64_t resident = 0;
  statm >> total >> resident;
  return resident * static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
}

std::string system_name() {
  utsname name{};
  uname(&name);
  return fmt::format("{} {} {}", name.sysname, name.release, name.machine);
}

}  // namespace

// These take as long as all the rest, and whoever asks often does not need them anew each time.
const Daemon::MemorySample& Daemon::sample_memory() {
  const MonoTime now = read_boot_clock();
  if (now - memory_sample_.at >= milliseconds{100})
    memory_sample_ = {.at = now, .allocator = read_allocator_figures(), .resident = resident_bytes()};
  return memory_sample_;
}

InfoFacts Daemon::info_facts() {
  const Settings& settings = config_.settings();
  InfoFacts facts;
  facts.executable = process_.executable;
  facts.commit = process_.build.commit;
  facts.commit_modified = process_.build.modified;
  facts.commit_time = process_.build.time;
  facts.build_id = build_id(process_.build);
  facts.config_file = process_.config_file;
  facts.run_id = run_id_;
  if (const auto& until = sentinel_handover_.resignation().refuses_until())
    facts.resigned_seconds =
        std::max<std::int64_t>(std::chrono::ceil<seconds>(*until - read_boot_clock()).count(), 1);
  static const std::string kSystem = system_name();
  facts.os = kSystem;
  facts.multiplexing_api = "epoll";
  facts.compiler_version = fmt::format("{}.{}.{}", __GNUC__, __GNUC_MINOR__, __GNUC_PATCHLEVEL__);
  facts.supervised = process_.supervised;
  facts.allocator = allocator_name();
  facts.process_id = getpid();
  facts.uptime_seconds = std::chrono::duration_cast<seconds>(read_boot_clock() - started_).count();
  facts.wall_micros = read_wall_micros();
  facts.hz = hz_;
  for (const auto& address : front_.listeners.tcp_addresses()) {
    facts.listeners.push_back(fmt::format("name=tcp,bind={},port={}", address, settings.port));
  }
  if (!settings.unixsocket.empty())
    facts.listeners.push_back(fmt::format("name=unix,bind={}", settings.unixsocket));
  if (ending_.is_under_way()) {
    facts.shutdown_in_millis =
        std::chrono::duration_cast<milliseconds>(ending_.deadline() - read_boot_clock()).count();
  }
  if (cluster_ != nullptr) {
    const auto figures = cluster_->figures();
    facts.cluster_connections = figures.connections;
    facts.cluster_links_memory = figures.links_memory;
  }
  const MemorySample& memory = sample_memory();
  facts.used_memory = allocated_bytes();
  peak_memory_ = std::max(peak_memory_, facts.used_memory);
  facts.peak_memory = peak_memory_;
  facts.startup_memory = process_.startup_memory;
  facts.resident = memory.resident;
  facts.allocator_allocated = memory.allocator.allocated;
  facts.allocator_active = memory.allocator.active;
  facts.allocator_resident = memory.allocator.resident;
  facts.total_system_memory =
      static_cast<std::uint64_t>(sysconf(_SC_PHYS_PAGES)) * static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
  facts.lazyfree_pending = lazyfree_pending_;
  facts.lazyfreed = lazyfreed_;
  front_.fill(facts);
  facts.migrate_cached_sockets = migrations_.cached_connections();
  facts.expire_cycle_cpu_ms = expire_cycle_micros_ / 1000;
  facts.expire_time_cap_reached = expire_time_cap_reached_;
  for (int i = 0; i < keyspace_.count(); ++i)
    facts.expired_stale_percent = std::max(facts.expired_stale_percent, 100 * keyspace_.db(i).stale_share());
  facts.uncounted_memory = uncounted_memory();
  facts.eviction_exceeded_ms = memory_limit_.exceeded_in_all().count() / 1000;
  facts.eviction_exceeded_now_ms = memory_limit_.exceeded_now().count() / 1000;
  rusage self{};
  rusage children{};
  rusage thread{};
  getrusage(RUSAGE_SELF, &self);
  getrusage(RUSAGE_CHILDREN, &children);
  getrusage(RUSAGE_THREAD, &thread);
  facts.cpu_system = seconds_of(self.ru_stime);
  facts.cpu_user = seconds_of(self.ru_utime);
  facts.cpu_system_children = seconds_of(children.ru_stime);
  facts.cpu_user_children = seconds_of(children.ru_utime);
  facts.cpu_system_main_thread = seconds_of(thread.ru_stime);
  facts.cpu_user_main_thread = seconds_of(thread.ru_utime);
  return facts;
}

void Daemon::reset_statistics() {
  front_.reset_statistics();
  expire_cycle_micros_ = expire_time_cap_reached_ = 0;
  lazyfreed_ = 0;
  memory_limit_.reset_statistics();
  snapshots_.reset_statistics();
  replication_.replicas().reset_statistics();
}

}  // namespace skein
