// The relation of a node to its replica group. See src/cluster/forming/README.md#replica-groups.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <skein/base/ids.h>
#include <skein/base/server_address.h>

namespace skein {

// A cluster node is always kMember.
enum class GroupState : std::uint8_t {
  kPlain,     // The node is a standalone server, whose role REPLICAOF sets.
  kAdopting,  // The node is still a standalone server, but has promised to keep its role.
  kWaiting,   // The node serves no data until it is in a group.
  kMember,
};

[[nodiscard]] constexpr bool is_standalone(GroupState state) {
  return state == GroupState::kPlain || state == GroupState::kAdopting;
}

// The variables of nodes.conf that describe a node's group.
struct SavedGroup {
  std::string name;
  NodeId dissolved_by;       // The last primary of the group that this node left because it was dissolved.
  bool stays_plain = false;  // The node has not been in a group since then, and ignores its seeds.
  // The primary that the node followed then, with an empty host if it followed none. It overrides `replicaof`
  // until the configuration file is rewritten or the role changes.
  std::optional<ServerAddress> last_primary;
};

}  // namespace skein
