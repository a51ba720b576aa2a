// What a server says of itself in its INFO, as far as a Sentinel wants to know it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/time.h>
#include <skein/sentinel/history.h>

namespace skein::sentinel {

enum class Role : std::uint8_t { kPrimary, kReplica };

struct InfoReport {
  struct Listed {
    std::string host;
    int port = 0;
  };
  std::string run_id;  // empty: it does not say
  std::optional<Role> role;
  std::vector<Listed> replicas;
  milliseconds link_down{0};     // since when a replica has lost its primary
  std::optional<bool> has_keys;  // nothing: it does not say, or cannot say yet
  // Of a primary: how far its data go. Nothing where that is not what they say, as a log of writes brings
  // back more.
  std::optional<std::uint64_t> end_of_data;
  std::optional<History> history;  // nothing: it does not say, or still loads its data
  bool is_loading = false;
  bool logs_writes = false;
  // A restart may bring back its keys without their replication ID: it uses an AOF, or is older than 7.0.
  bool restart_loses_id = false;
  bool disk_fails = false;  // the last snapshot, or the last write to its log
  seconds uptime{0};

  // Of a replica. What is not there has not changed.
  std::optional<std::string> primary_host;
  std::optional<int> primary_port;
  std::optional<bool> link_is_up;
  bool was_never_linked = false;  // since it started
  std::optional<int> priority;
  std::optional<std::uint64_t> offset;
  std::optional<bool> is_announced;
};

[[nodiscard]] InfoReport read_info(std::string_view info);

}  // namespace skein::sentinel
