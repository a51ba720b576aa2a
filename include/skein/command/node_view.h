// The parts of the node that a handler of any family may see, besides the keyspace.
//
// Families that ask for more have it from skein/services/services.h, which extends this.
#pragma once

#include <skein/config/settings.h>

namespace skein {

class Access;
class WaitingRoom;
class WatchTable;
struct NodeFacts;

class NodeView {
 public:
  // All must outlive the view.
  NodeView(const Settings& node_settings, Access& node_access, const NodeFacts& node_facts,
           WatchTable& watched, WaitingRoom& calls_waiting)
      : settings(node_settings),
        access(node_access),
        facts(node_facts),
        watch(watched),
        waiting(calls_waiting) {}

  const Settings& settings;
  Access& access;
  const NodeFacts& facts;
  WatchTable& watch;
  WaitingRoom& waiting;
};

}  // namespace skein
