// The figures INFO, ROLE and CLIENT LIST print and only the running process knows.
//
// Filled by `server`; what the keyspace, the statistics and the configuration know
// themselves is not repeated here.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/successor_check.h>
#include <skein/base/time.h>
#include <skein/stats/hot_keys.h>

namespace skein {

// What a primary's clients are waiting for under synchronous replication.
struct CommitFigures {
  std::int64_t offset = 0;
  std::int64_t lag_bytes = 0;
  milliseconds lag{0};  // The age of the oldest held reply.
  std::size_t held_clients = 0;
  std::size_t held_bytes = 0;
  std::size_t throttled_clients = 0;
  std::uint64_t dropped_clients = 0;
  std::size_t lease_waiting_clients = 0;
  std::uint64_t lease_waits = 0;
};

struct DefragFigures {
  int cpu_percent = 0;  // It is 0 unless a pass is under way.
  std::uint64_t hits = 0;
  std::uint64_t misses = 0;
  std::uint64_t key_hits = 0;
  std::uint64_t key_misses = 0;
  milliseconds total_time{0};
  milliseconds current_time{0};
};

struct IoThreadFigures {
  std::size_t clients = 0;
  std::uint64_t reads = 0;
  std::uint64_t writes = 0;
  double cpu_seconds = 0;
};

// Groups of InfoFacts that are only collected on request. The other fields are always set.
namespace info_part {
inline constexpr unsigned kServer = 1;
inline constexpr unsigned kMemory = 2;
inline constexpr unsigned kStats = 4;
inline constexpr unsigned kCpu = 8;
inline constexpr unsigned kAll = kServer | kMemory | kStats | kCpu;
}  // namespace info_part

struct InfoFacts {
  // Server.
  std::string executable;
  std::string commit = "00000000";  // that it was built from
  bool commit_modified = false;
  std::string commit_time = "unknown";
  std::string build_id = "0";
  std::string config_file;
  std::string run_id;
  std::string os;
  std::string multiplexing_api;
  bool uses_io_uring = false;
  std::string compiler_version;
  std::string supervised = "no";  // "no", "upstart" or "systemd": what was found, not what was asked for
  std::string allocator;          // "jemalloc-5.3.0"
  std::int64_t process_id = 0;
  std::int64_t uptime_seconds = 0;
  std::int64_t wall_micros = 0;
  int hz = 0;
  std::vector<std::string> listeners;              // "name=tcp,bind=127.0.0.1,port=6379"
  std::optional<std::int64_t> shutdown_in_millis;  // while it waits for replicas to end
  // Clients.
  std::uint64_t cluster_connections = 0;
  // Memory, in bytes.
  std::uint64_t used_memory = 0;
  std::uint64_t peak_memory = 0;
  std::uint64_t startup_memory = 0;
  std::uint64_t resident = 0;
  std::uint64_t allocator_allocated = 0;
  std::uint64_t allocator_active = 0;
  std::uint64_t allocator_resident = 0;
  std::uint64_t allocator_muzzy = 0;
  std::uint64_t total_system_memory = 0;
  std::uint64_t container_memory_limit = 0;  // 0 if there is none.
  std::uint64_t lazyfree_pending = 0;
  std::uint64_t lazyfreed = 0;
  std::string kept_copy_error;
  bool keeps_copy_if_demoted = false;
  bool has_outdated_dataset = false;
  bool awaits_first_sync = false;
  std::string crash_recovery;  // The state of a standalone primary's recovery, or empty.
  std::vector<FlawedReplica> flawed_replicas;
  std::uint64_t cluster_links_memory = 0;
  std::uint64_t uncounted_memory = 0;  // by maxmemory
  // Stats.
  std::uint64_t connections_received = 0;
  std::uint64_t connections_rejected = 0;
  std::uint64_t net_input_bytes = 0;
  std::uint64_t net_output_bytes = 0;
  std::uint64_t loop_cycles = 0;
  std::uint64_t loop_busy_ticks = 0;
  double loop_cycles_per_second = 0;
  double loop_busy_ticks_per_second = 0;
  double ops_per_second = 0;
  double input_kbps = 0;
  double output_kbps = 0;
  std::uint64_t client_query_buffer_limit_disconnections = 0;
  std::uint64_t client_output_buffer_limit_disconnections = 0;
  std::uint64_t evicted_clients = 0;
  std::uint64_t migrate_cached_sockets = 0;
  std::uint64_t expire_cycle_cpu_ms = 0;
  double expired_stale_percent = 0;           // of the keys the active expiry looked at, how many had expired
  std::uint64_t expire_time_cap_reached = 0;  // active expiry cycles that ran out of time
  std::int64_t eviction_exceeded_ms = 0;      // how long memory was above maxmemory: in all, and now
  std::int64_t eviction_exceeded_now_ms = 0;
  std::uint64_t reads = 0;
  std::uint64_t writes = 0;
  std::uint64_t unexpected_errors = 0;
  std::int64_t resigned_seconds =
      0;  // for so long yet a primary that has asked for a failover refuses writes
  std::string_view not_ready_reason;  // empty while the server is ready
  std::optional<CommitFigures> sync;
  DefragFigures defrag;
  std::vector<IoThreadFigures> io_threads;  // The main thread is not listed.
  // TLS; no certificates where it is off.
  struct Certificate {
    std::string_view use;  // "server", "client" or "ca"
    std::string serial;
    std::int64_t expires_in_seconds = 0;
  };
  std::vector<Certificate> certificates;
  std::uint64_t handshakes_waiting = 0;
  std::uint64_t handshakes_made = 0;
  std::uint64_t handshakes_failed = 0;
  // The secret of the bus; nothing where there is none.
  struct BusSecret {
    std::uint64_t signers = 0;
    std::uint64_t packets_refused = 0;
  };
  std::optional<BusSecret> bus_secret;
  // CPU, seconds.
  double cpu_system = 0;
  double cpu_user = 0;
  double cpu_system_children = 0;
  double cpu_user_children = 0;
  double cpu_system_main_thread = 0;
  double cpu_user_main_thread = 0;
};

[[nodiscard]] inline CpuTime cpu_time_of(const InfoFacts& facts) {
  const auto millis = [](double time) { return milliseconds{static_cast<std::int64_t>(time * 1000)}; };
  return {millis(facts.cpu_user), millis(facts.cpu_system)};
}

}  // namespace skein
