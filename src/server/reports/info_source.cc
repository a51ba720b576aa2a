#include "info_source.h"

#include <sys/resource.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/base/memory.h>
#include <skein/config/config.h>
#include <skein/keyspace/keyspace.h>
#include <skein/net/loop_stats.h>
#include <skein/server/clients/client_turns.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/migrations/migrations.h>
#include <skein/server/replication/replication.h>
#include <skein/server/sentinel/sentinel_handover.h>
#include <skein/server/snapshots/snapshots.h>

#include "cron.h"
#include "gates/sync_commit.h"
#include "keyspace/active_defrag.h"
#include "keyspace/active_expiry.h"
#include "keyspace/lazy_free.h"
#include "keyspace/memory_limit.h"
#include "life/role.h"
#include "life/service_status.h"
#include "life/shutdown_state.h"
#include "ports/certificates.h"
#include "ports/client_acceptor.h"
#include "process_info.h"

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

void fill_processor_time(InfoFacts& facts) {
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
}

}  // namespace

InfoSource::InfoSource(Parts parts) : parts_(parts), started_(read_boot_clock()) {}

void InfoSource::sample(std::uint64_t total_calls, MonoTime now) {
  peak_memory_ = std::max<std::uint64_t>(peak_memory_, allocated_bytes());
  rates_.operations.sample(total_calls, now);
  rates_.input.sample(parts_.turns.net().bytes_in, now);
  rates_.output.sample(parts_.turns.net().bytes_out, now);
  const LoopStats& loop = loop_stats(parts_.turns.net().loop());
  rates_.loop_cycles.sample(loop.cycles, now);
  rates_.loop_busy_ticks.sample(loop.busy_ticks, now);
}

InfoFacts InfoSource::facts() {
  InfoFacts facts;
  fill_server(facts);
  fill_memory(facts);
  fill_work(facts);
  fill_encryption(facts);
  fill_processor_time(facts);
  return facts;
}

void InfoSource::fill_server(InfoFacts& facts) {
  const Settings& settings = parts_.config.settings();
  facts.executable = parts_.process.executable;
  facts.commit = parts_.process.build.commit;
  facts.commit_modified = parts_.process.build.modified;
  facts.commit_time = parts_.process.build.time;
  facts.build_id = build_id(parts_.process.build);
  facts.config_file = parts_.process.config_file;
  facts.run_id = parts_.process.run_id;
  facts.sync = parts_.sync_commit.figures();
  if (const Readiness readiness = parts_.status.readiness(); readiness != Readiness::kReady)
    facts.not_ready_reason = readiness_name(readiness);
  if (const auto& until = parts_.sentinels.write_fence().refuses_until())
    facts.resigned_seconds =
        std::max<std::int64_t>(std::chrono::ceil<seconds>(*until - read_boot_clock()).count(), 1);
  static const std::string kSystem = system_name();
  facts.os = kSystem;
  facts.multiplexing_api = "epoll";
  facts.compiler_version = fmt::format("{}.{}.{}", __GNUC__, __GNUC_MINOR__, __GNUC_PATCHLEVEL__);
  facts.supervised = parts_.process.supervised;
  facts.allocator = allocator_name();
  facts.process_id = getpid();
  facts.uptime_seconds = std::chrono::duration_cast<seconds>(read_boot_clock() - started_).count();
  facts.wall_micros = read_wall_micros();
  facts.hz = parts_.cron.hz();
  for (const auto& address : parts_.acceptor.listeners().tcp_addresses()) {
    if (settings.port != 0 || settings.tls_port == 0)
      facts.listeners.push_back(fmt::format("name=tcp,bind={},port={}", address, settings.port));
    if (settings.tls_port != 0)
      facts.listeners.push_back(fmt::format("name=tls,bind={},port={}", address, settings.tls_port));
  }
  if (!settings.unixsocket.empty())
    facts.listeners.push_back(fmt::format("name=unix,bind={}", settings.unixsocket));
  if (parts_.stopping.ending.is_under_way()) {
    facts.shutdown_in_millis =
        std::chrono::duration_cast<milliseconds>(parts_.stopping.ending.deadline() - read_boot_clock())
            .count();
  }
  if (parts_.role.is_in_cluster()) {
    const auto figures = parts_.role.cluster().figures();
    facts.cluster_connections = figures.connections;
    facts.cluster_links_memory = figures.links_memory;
  }
}

// The allocator statistics are cached because reading them takes as long as the rest of INFO.
const InfoSource::MemorySample& InfoSource::sample_memory() {
  const MonoTime now = read_boot_clock();
  if (now - memory_sample_.at >= milliseconds{100})
    memory_sample_ = {.at = now, .allocator = read_allocator_figures(), .resident = resident_bytes()};
  return memory_sample_;
}

void InfoSource::fill_memory(InfoFacts& facts) {
  const MemorySample& memory = sample_memory();
  facts.used_memory = allocated_bytes();
  facts.peak_memory = peak_memory_ = std::max(peak_memory_, facts.used_memory);
  facts.startup_memory = parts_.process.startup_memory;
  facts.resident = memory.resident;
  facts.allocator_allocated = memory.allocator.allocated;
  facts.allocator_active = memory.allocator.active;
  facts.allocator_resident = memory.allocator.resident;
  facts.allocator_muzzy = memory.allocator.muzzy;
  facts.total_system_memory =
      static_cast<std::uint64_t>(sysconf(_SC_PHYS_PAGES)) * static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
  facts.lazyfree_pending = parts_.lazy_free.pending();
  facts.lazyfreed = parts_.lazy_free.freed();
}

void InfoSource::fill_encryption(InfoFacts& facts) const {
  if (parts_.role.is_in_cluster()) {
    const Bus& bus = parts_.role.cluster().bus();
    if (!bus.secrets().empty()) facts.bus_secret = {bus.signers().size(), bus.packets_refused()};
  }
  const TlsContext* const context = parts_.certificates.context();
  if (context == nullptr) return;
  const auto note = [&, now = read_wall_clock()](std::string_view use, const CertificateInfo& certificate) {
    const seconds left = std::chrono::floor<seconds>(certificate.valid_until - now);
    facts.certificates.push_back({use, certificate.serial, std::max<std::int64_t>(left.count(), 0)});
  };
  note("server", context->server_certificate());
  note("client", context->client_certificate());
  if (const auto& authority = context->authority()) note("ca", *authority);
}

void InfoSource::fill_work(InfoFacts& facts) {
  parts_.acceptor.fill(facts);
  const ClientNet& net = parts_.turns.net();
  facts.net_input_bytes = net.bytes_in;
  facts.net_output_bytes = net.bytes_out;
  facts.reads = net.reads;
  facts.writes = net.writes;
  if (const IoThreads* const threads = parts_.turns.io_threads()) {
    for (const IoThreads::Figures& thread : threads->figures()) {
      facts.io_threads.push_back({thread.connections, thread.reads, thread.writes,
                                  std::chrono::duration<double>(thread.cpu).count()});
    }
  }
  facts.defrag = parts_.defrag.figures();
  const LoopStats& loop = loop_stats(parts_.turns.net().loop());
  facts.loop_cycles = loop.cycles;
  facts.loop_busy_ticks = loop.busy_ticks;
  facts.loop_cycles_per_second = rates_.loop_cycles.per_second();
  facts.loop_busy_ticks_per_second = rates_.loop_busy_ticks.per_second();
  facts.ops_per_second = rates_.operations.per_second();
  facts.input_kbps = rates_.input.per_second() / 1024;
  facts.output_kbps = rates_.output.per_second() / 1024;
  facts.client_query_buffer_limit_disconnections = parts_.turns.query_limit_disconnections();
  facts.client_output_buffer_limit_disconnections = parts_.turns.outputs().disconnections();
  facts.evicted_clients = parts_.turns.memory().evicted();
  facts.migrate_cached_sockets = parts_.migrations.cached_connections();
  facts.expire_cycle_cpu_ms = static_cast<std::uint64_t>(parts_.expiry.time_spent().count()) / 1000;
  facts.expire_time_cap_reached = parts_.expiry.time_cap_hits();
  for (int i = 0; i < parts_.keyspace.count(); ++i)
    facts.expired_stale_percent =
        std::max(facts.expired_stale_percent, 100 * parts_.keyspace.db(i).stale_share());
  facts.uncounted_memory = parts_.memory_limit.uncounted();
  facts.eviction_exceeded_ms = parts_.memory_limit.exceeded_in_all().count() / 1000;
  facts.eviction_exceeded_now_ms = parts_.memory_limit.exceeded_now().count() / 1000;
}

void InfoSource::reset_statistics() {
  ClientNet& net = parts_.turns.net();
  net.bytes_in = net.bytes_out = net.reads = net.writes = 0;
  loop_stats(net.loop()) = {};
  rates_ = {};
  parts_.turns.reset_statistics();
  parts_.acceptor.reset_statistics();
  parts_.expiry.reset_statistics();
  parts_.defrag.reset_statistics();
  parts_.lazy_free.reset_statistics();
  parts_.memory_limit.reset_statistics();
  parts_.snapshots.reset_statistics();
  parts_.replication.replicas().reset_statistics();
}

}  // namespace skein
