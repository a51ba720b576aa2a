// Chooses the next step of --resize from the nodes' current state. Does no I/O and remembers nothing, so a
// new run can continue or reverse an interrupted one.
#pragma once

#include <span>
#include <string>
#include <vector>

#include <skein/cluster/topology/placement.h>

#include "node_replies.h"

namespace skein::resize {

// A reachable node that the command line names.
struct ListedNode {
  std::string name;
  bool stays = true;
  NodesLine self{};
  std::vector<NodesLine> view{};  // Its CLUSTER NODES, without handshakes.
  Location location{};
  std::string not_ready_reason{};
  std::size_t configured_replicas = 0;
  bool reaches_acceptors = true;
  bool is_exchanging = false;

  [[nodiscard]] const std::string& id() const { return self.shard.node_id; }
  [[nodiscard]] std::size_t slots() const { return self.shard.slots.count(); }
  [[nodiscard]] bool is_replica() const { return self.primary != "-"; }
};

struct Step {
  enum class Kind {
    kDone,
    kWait,
    kSend,
    kSendIfStable,  // The state may be temporary, so the step must be chosen for a while first.
    kMoveSlots      // The command has a dry run, and continues in the background.
  };
  struct Request {
    const ListedNode* node;
    std::vector<std::string> command;
  };

  Kind kind;
  std::string text;
  std::vector<Request> requests{};  // They are sent in order, until one fails.
};

// `nodes` must include all nodes that stay, and their number must be a multiple of `shards`.
[[nodiscard]] Step choose_step(std::span<const ListedNode> nodes, std::size_t shards);

}  // namespace skein::resize
