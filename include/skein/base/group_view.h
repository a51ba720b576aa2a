// One node's view of its replica group, from which its discovery port answers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/serving_role.h>
#include <skein/base/time.h>

namespace skein {

struct GroupView {
  struct Node {
    NodeId id;
    std::string host;  // As announced to clients.
    std::uint16_t port = 0;
    std::uint16_t discovery_port = 0;  // 0 if it has none.
    // A former primary is kWaiting until it replicates from its successor.
    ServingRole role = ServingRole::kWaiting;
    bool is_connected = true;  // This node has a bus link to it.
    bool is_down = false;      // It is marked PFAIL or FAIL.
    bool has_failed = false;   // It is marked FAIL.
    bool is_in_sync = false;
    bool may_be_promoted = true;
    bool is_announced = true;  // replica-announced
    ReplOffset offset{};
    MonoTime heard_at{};
  };

  NodeId own_id;
  std::vector<Node> nodes;  // The primary comes first.
  Epoch config_epoch;
  milliseconds node_timeout{};
  milliseconds failover_timeout{};
  std::size_t voters = 0;
  std::size_t reachable_voters = 0;
};

}  // namespace skein
