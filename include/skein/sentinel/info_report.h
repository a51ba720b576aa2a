// Parses the fields that a Sentinel needs from a server's INFO reply.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/successor_check.h>
#include <skein/base/time.h>
#include <skein/sentinel/history.h>

namespace skein::sentinel {

enum class Role : std::uint8_t { kPrimary, kReplica };

struct InfoReport {
  struct Listed {
    std::string host;
    int port = 0;
    Obstacle obstacle = Obstacle::kNone;
  };
  std::string run_id;  // Empty if INFO has no run_id.
  std::optional<Role> role;
  std::vector<Listed> replicas;
  milliseconds link_down{0};     // How long a replica's link to its primary has been down.
  std::optional<bool> has_keys;  // Unset if INFO has no keyspace section or the server is loading.
  std::optional<std::uint64_t> end_of_data;  // A primary's replication offset.
  std::optional<History> history;            // Unset if INFO has no replication ID or the server is loading.
  bool is_loading = false;
  bool aof_enabled = false;
  // True if the server uses an AOF or is older than Redis 7.0. After a restart, such a server may have its
  // keys but not its former replication ID.
  bool restart_loses_id = false;
  bool disk_fails = false;  // The last background save or AOF write failed.
  seconds uptime{0};

  // The remaining fields apply to replicas. If one is unset, the Sentinel keeps its previous value.
  std::optional<std::string> primary_host;
  std::optional<int> primary_port;
  std::optional<bool> link_is_up;
  bool was_never_linked = false;  // The replication link has not been up since the replica started.
  std::optional<int> priority;
  std::optional<std::uint64_t> offset;
  std::optional<bool> is_announced;
};

[[nodiscard]] InfoReport read_info(std::string_view info);

}  // namespace skein::sentinel
