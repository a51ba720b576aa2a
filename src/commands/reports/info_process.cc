// INFO's sections about the process: server, clients, memory and CPU.
#include <algorithm>

#include <skein/base/concat.h>
#include <skein/base/redis_version.h>
#include <skein/base/wire_words.h>
#include <skein/config/config.h>
#include <skein/pubsub/tracking.h>
#include <skein/scripting/scripts.h>
#include <skein/services/followed_primary.h>
#include <skein/services/replication_actions.h>
#include <skein/services/snapshot_actions.h>
#include <skein/session/session_line.h>
#include <skein/session/session_registry.h>
#include <skein/session/waiting_room.h>
#include <skein/session/watch.h>

#include "info.h"
#include "memory_usage.h"

namespace skein {

namespace {

void write_usage(const InfoSource& from, InfoText& to) {
  const InfoFacts& facts = from.facts;
  const std::uint64_t used = facts.used_memory;
  const std::uint64_t peak = std::max(facts.peak_memory, used);
  const std::uint64_t beside_data = memory_overhead(from);
  const std::uint64_t since_start = used - std::min(facts.startup_memory, used);
  to.bytes("used_memory", used, gauge("redis_memory_used_bytes"));
  to.bytes("used_memory_rss", facts.resident, gauge("redis_memory_used_rss_bytes"));
  to.bytes("used_memory_peak", peak, gauge("redis_memory_used_peak_bytes"));
  to.field("used_memory_peak_perc", concat({Decimals{ratio(used, peak) * 100, 2}, "%"}));
  to.field("used_memory_overhead", beside_data, gauge("redis_memory_used_overhead_bytes"));
  to.field("used_memory_startup", facts.startup_memory, gauge("redis_memory_used_startup_bytes"));
  to.field("used_memory_dataset", used - beside_data, gauge("redis_memory_used_dataset_bytes"));
  to.field("used_memory_dataset_perc",
           concat({Decimals{ratio(used - beside_data, since_start) * 100, 2}, "%"}));
  to.field("allocator_allocated", facts.allocator_allocated, gauge("redis_allocator_allocated_bytes"));
  to.field("allocator_active", facts.allocator_active, gauge("redis_allocator_active_bytes"));
  to.field("allocator_resident", facts.allocator_resident, gauge("redis_allocator_resident_bytes"));
  to.field("allocator_muzzy", facts.allocator_muzzy, gauge("redis_allocator_muzzy_bytes"));
  to.bytes("total_system_memory", facts.total_system_memory, gauge("redis_total_system_memory_bytes"));
  to.field("container_memory_limit", facts.container_memory_limit,
           gauge("skein_container_memory_limit_bytes"));
}

void write_scripts(const InfoSource& from, InfoText& to) {
  const ScriptStats figures = from.services.scripts.stats();
  to.field("used_memory_lua", figures.eval_engine, gauge("redis_memory_used_lua_bytes"));
  to.field("used_memory_vm_eval", figures.eval_engine, gauge("redis_memory_used_vm_eval_bytes"));
  to.human("used_memory_lua_human", figures.eval_engine);
  to.field("used_memory_scripts_eval", figures.eval_tables, gauge("redis_memory_used_scripts_eval_bytes"));
  to.field("number_of_cached_scripts", figures.scripts, gauge("redis_number_of_cached_scripts"));
  to.field("number_of_functions", figures.functions, gauge("redis_number_of_functions"));
  to.field("number_of_libraries", figures.libraries, gauge("redis_number_of_libraries"));
  to.field("used_memory_vm_functions", figures.function_engine,
           gauge("redis_memory_used_vm_functions_bytes"));
  to.bytes("used_memory_vm_total", figures.eval_engine + figures.function_engine,
           gauge("redis_memory_used_vm_total"));
  to.field("used_memory_functions", figures.function_tables, gauge("redis_memory_used_functions_bytes"));
  to.bytes("used_memory_scripts", figures.eval_tables + figures.function_tables,
           gauge("redis_memory_used_scripts_bytes"));
}

void export_identity(const InfoSource& from, MetricsText& to) {
  const InfoFacts& facts = from.facts;
  const Config& config = from.services.config;
  const bool is_replica =
      followed_primary(from.services.replication.replication_facts(), from.services).has_value();
  to.add(gauge("redis_instance_info"), "The server's version, mode and role", 1,
         format_labels({{"maxmemory_policy", config.text("maxmemory-policy").value_or("")},
                        {"os", facts.os},
                        {"process_id", std::to_string(facts.process_id)},
                        {"redis_build_id", facts.build_id},
                        {"redis_mode", mode_of(from.services, from.keyspace)},
                        {"redis_version", from.services.settings.compat().version},
                        {"role", is_group_witness(from.services) ? kWitnessRole
                                 : is_replica                    ? wire_words::kReplica
                                                                 : wire_words::kPrimary},
                        {"run_id", facts.run_id},
                        {"tcp_port", std::to_string(config->main_port())}}));
  to.add(gauge("skein_build_info"), "Skein's version and commit", 1,
         format_labels({{"version", SKEIN_VERSION}, {"commit", facts.commit}}));
  const std::int64_t now = from.now.wall.value / 1000;
  to.add(gauge("redis_start_time_seconds"), "The Unix time at which the server started",
         static_cast<double>(now) - static_cast<double>(facts.uptime_seconds));
}

}  // namespace

void write_server_section(const InfoSource& from, InfoText& to) {
  const InfoFacts& facts = from.facts;
  const Settings& settings = from.services.config.settings();
  constexpr std::uint32_t kAccessClockMask = 0xffffff;
  to.field("redis_version", from.services.settings.compat().version);
  to.field("skein_version", SKEIN_VERSION);
  to.field("redis_git_sha1", facts.commit);
  to.field("redis_git_dirty", facts.commit_modified ? 1 : 0);
  to.field("redis_build_id", facts.build_id);
  to.field("skein_commit_time", facts.commit_time);
  to.field("redis_mode", mode_of(from.services, from.keyspace));
  to.field("ready", facts.not_ready_reason.empty() ? 1 : 0, gauge("skein_ready"));
  if (!facts.not_ready_reason.empty()) to.field("not_ready_reason", facts.not_ready_reason);
  to.field("os", facts.os);
  to.field("arch_bits", sizeof(void*) * 8);
  to.field("monotonic_clock", "POSIX clock_gettime");
  to.field("multiplexing_api", facts.multiplexing_api);
  to.field("io_uring_active", facts.uses_io_uring ? 1 : 0, gauge("skein_io_uring_active"));
  to.field("atomicvar_api", "c11-builtin");
  to.field("gcc_version", facts.compiler_version);
  to.field("process_id", facts.process_id, gauge("redis_process_id"));
  to.field("process_supervised", facts.supervised);
  to.field("run_id", facts.run_id);
  to.field("tcp_port", settings.main_port());
  to.field("server_time_usec", facts.wall_micros);
  to.field("uptime_in_seconds", facts.uptime_seconds, gauge("redis_uptime_in_seconds"));
  to.field("uptime_in_days", facts.uptime_seconds / (24 * 3600));
  to.field("hz", facts.hz, gauge("redis_hz"));
  to.field("configured_hz", settings.hz, gauge("redis_configured_hz"));
  to.field("lru_clock", static_cast<std::uint32_t>(from.now.wall.value / 1000) & kAccessClockMask);
  to.field("executable", facts.executable);
  to.field("config_file", facts.config_file);
  to.field("io_threads_active", facts.io_threads.empty() ? 0 : 1, gauge("redis_io_threads_active"));
  if (!settings.availability_zone.empty()) to.field("availability_zone", settings.availability_zone);
  if (facts.shutdown_in_millis) to.field("shutdown_in_milliseconds", *facts.shutdown_in_millis);
  for (std::size_t i = 0; i < facts.listeners.size(); ++i)
    to.field(concat({"listener", i}), facts.listeners[i]);
  for (const InfoFacts::Certificate& certificate : facts.certificates) {
    to.field(fmt::format("tls_{}_cert_serial", certificate.use), certificate.serial);
    to.field(fmt::format("tls_{}_cert_expires_in_seconds", certificate.use), certificate.expires_in_seconds,
             gauge("skein_certificate_expires_in_seconds"), format_labels({{"use", certificate.use}}));
  }
  if (to.metrics() != nullptr) export_identity(from, *to.metrics());
}

void write_clients_section(const InfoSource& from, InfoText& to) {
  const ClientTotals::Totals clients = from.services.sessions.totals().count();
  to.field("connected_clients", from.services.sessions.size() - clients.replicas,
           gauge("redis_connected_clients"));
  to.field("cluster_connections", from.facts.cluster_connections, gauge("redis_cluster_connections"));
  to.field("maxclients", from.services.config->maxclients, gauge("redis_max_clients"),
           gauge("redis_config_maxclients"));
  to.field("client_recent_max_input_buffer", clients.max_input,
           gauge("redis_client_recent_max_input_buffer_bytes"));
  to.field("client_recent_max_output_buffer", clients.max_output,
           gauge("redis_client_recent_max_output_buffer_bytes"));
  to.field("blocked_clients", from.services.waiting.size(), gauge("redis_blocked_clients"));
  to.field("tracking_clients", from.services.tracking.stats().clients, gauge("redis_tracking_clients"));
  to.field("pubsub_clients", clients.subscribers, gauge("redis_pubsub_clients"));
  to.field("watching_clients", clients.watchers, gauge("redis_watching_clients"));
  to.zeros({"clients_in_timeout_table"});
  to.field("total_watched_keys", from.services.watch.watched_keys(), gauge("redis_total_watched_keys"));
  const KeyWaits& blocking = from.services.waiting.keys();
  to.field("total_blocking_keys", blocking.count_keys(), gauge("redis_total_blocking_keys"));
  to.field("total_blocking_keys_on_nokey", blocking.count_keys_needed(),
           gauge("redis_total_blocking_keys_on_nokey"));
}

void write_memory_section(const InfoSource& from, InfoText& to) {
  const InfoFacts& facts = from.facts;
  const Config& config = from.services.config;
  write_usage(from, to);
  write_scripts(from, to);
  to.bytes("maxmemory", config->maxmemory, gauge("redis_memory_max_bytes"));
  to.field("maxmemory_effective", config->effective_maxmemory(), gauge("skein_maxmemory_effective_bytes"));
  to.field("maxmemory_policy", config.text("maxmemory-policy").value_or(""));
  to.decimals("allocator_frag_ratio", ratio(facts.allocator_active, facts.allocator_allocated), 2,
              gauge("redis_allocator_frag_ratio"));
  to.field("allocator_frag_bytes", difference(facts.allocator_active, facts.allocator_allocated),
           gauge("redis_allocator_frag_bytes"));
  to.decimals("allocator_rss_ratio", ratio(facts.allocator_resident, facts.allocator_active), 2,
              gauge("redis_allocator_rss_ratio"));
  to.field("allocator_rss_bytes", difference(facts.allocator_resident, facts.allocator_active),
           gauge("redis_allocator_rss_bytes"));
  to.decimals("rss_overhead_ratio", ratio(facts.resident, facts.allocator_resident));
  to.field("rss_overhead_bytes", difference(facts.resident, facts.allocator_resident));
  to.decimals("mem_fragmentation_ratio", ratio(facts.resident, facts.used_memory), 2,
              gauge("redis_mem_fragmentation_ratio"));
  to.field("mem_fragmentation_bytes", difference(facts.resident, facts.used_memory),
           gauge("redis_mem_fragmentation_bytes"));
  const ReplicationFacts replication = from.services.replication.replication_facts();
  to.field("mem_not_counted_for_evict",
           facts.uncounted_memory + from.services.snapshots.persistence_facts().memory_now,
           gauge("redis_mem_not_counted_for_eviction_bytes"));
  to.zeros({"mem_overhead_db_hashtable_rehashing"});
  to.field("mem_replication_backlog", replication.log_memory - replication.memory_beyond_backlog,
           gauge("redis_mem_replication_backlog_bytes"));
  to.field("mem_total_replication_buffers", replication.log_memory,
           gauge("redis_mem_total_replication_buffers_bytes"));
  to.field("mem_clients_slaves", replication.replicas_memory + replication.memory_beyond_backlog,
           gauge("redis_mem_clients_slaves"));
  to.field("mem_clients_normal", clients_memory(from.services), gauge("redis_mem_clients_normal"));
  to.field("mem_cluster_links", facts.cluster_links_memory, gauge("redis_mem_cluster_links_bytes"));
  to.field("mem_aof_buffer", 0, gauge("redis_mem_aof_buffer_bytes"));
  to.field("mem_allocator", facts.allocator);
  to.field("active_defrag_running", facts.defrag.cpu_percent, gauge("redis_active_defrag_running"));
  to.field("lazyfree_pending_objects", facts.lazyfree_pending, gauge("redis_lazyfree_pending_objects"));
  to.field("lazyfreed_objects", facts.lazyfreed, counter("redis_lazyfreed_objects"));
}

void write_cpu_section(const InfoSource& from, InfoText& to) {
  constexpr int kMicros = 6;
  to.decimals("used_cpu_sys", from.facts.cpu_system, kMicros, counter("redis_cpu_sys_seconds_total"));
  to.decimals("used_cpu_user", from.facts.cpu_user, kMicros, counter("redis_cpu_user_seconds_total"));
  to.decimals("used_cpu_sys_children", from.facts.cpu_system_children, kMicros,
              counter("redis_cpu_sys_children_seconds_total"));
  to.decimals("used_cpu_user_children", from.facts.cpu_user_children, kMicros,
              counter("redis_cpu_user_children_seconds_total"));
  to.decimals("used_cpu_sys_main_thread", from.facts.cpu_system_main_thread, kMicros,
              counter("redis_cpu_sys_main_thread_seconds_total"));
  to.decimals("used_cpu_user_main_thread", from.facts.cpu_user_main_thread, kMicros,
              counter("redis_cpu_user_main_thread_seconds_total"));
  std::size_t number = 0;
  for (const IoThreadFigures& thread : from.facts.io_threads) {
    to.field(fmt::format("io_thread_{}", ++number),
             fmt::format("clients={},reads={},writes={},used_cpu={:.6f}", thread.clients, thread.reads,
                         thread.writes, thread.cpu_seconds));
  }
}

}  // namespace skein
