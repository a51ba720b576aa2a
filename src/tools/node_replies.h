// Parses the replies to CLUSTER NODES and INFO.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "backup/layout.h"

namespace skein {

struct NodesLine {
  LiveShard shard;
  std::string flags;
  std::string primary;  // The ID of a replica's primary, or "-".
  bool is_group_replica = false;
};

[[nodiscard]] Result<std::vector<NodesLine>> parse_cluster_nodes(std::string_view text);
[[nodiscard]] inline bool is_myself(const NodesLine& line) { return line.flags.starts_with("myself"); }

// Returns an empty string if INFO lacks the field.
[[nodiscard]] std::string value_in_info(std::string_view info, std::string_view field);
// Returns the value of `name` in a list such as "a=1,b=2".
[[nodiscard]] std::string_view find_property(std::string_view list, std::string_view name);
// Returns the replicas in INFO replication, except clients without a port, which only download a snapshot.
[[nodiscard]] std::vector<ServerAddress> parse_replicas(std::string_view info);

}  // namespace skein
