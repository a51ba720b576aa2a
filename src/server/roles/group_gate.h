// Keeps the clients of a replica group on the node that can serve them. They know nothing of MOVED, and look
// for the primary again only when their connection closes. See
// src/cluster/forming/README.md#groups-in-the-server.
#pragma once

#include <skein/base/serving_role.h>

namespace skein {

class ClientTurns;
class GateMask;
class Log;
class Role;
struct NodeFacts;
struct Settings;

class GroupGate {
 public:
  struct Parts {
    const Settings& settings;
    Log& log;
    const Role& role;
    NodeFacts& facts;
    GateMask& gates;
    ClientTurns& turns;
  };
  explicit GroupGate(Parts parts) : parts_(parts) {}

  // Updates NodeFacts::group_role and gate::kGroup, and disconnects the clients that have to move. Call it
  // after every input to the cluster node. It does nothing without `group-name`.
  void update();
  // Returns whether clients should send their writes to this node now. This works in every mode.
  [[nodiscard]] bool is_serving_primary() const;

 private:
  [[nodiscard]] ServingRole decide_role() const;

  Parts parts_;
  bool was_in_group_ = false;
};

}  // namespace skein
