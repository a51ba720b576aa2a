// One server at several addresses: its IP and a name, a virtual address, one that it has moved from.
//
// A run id is drawn anew at each start, so a server that shows a known run id is the server we know. That
// server counts once, as a replica and as an heir, and at its other addresses it is told nothing: it would be
// told to follow itself.
#pragma once

#include <memory>
#include <string>

#include "links.h"
#include "state.h"

namespace skein::sentinel {

class Aliases {
 public:
  Aliases(State& state, Links& links) : state_(state), links_(links) {}

  // `server` shows this run id. True where nothing else follows from what it says: we know it by an address
  // that is better.
  bool merge_by_run_id(Instance& server, const std::string& run_id);
  // Addresses where nobody answers any more are forgotten.
  void tend(Shard& shard);

 private:
  void set_aside(const std::shared_ptr<Instance>& one, const Instance& known);
  void forget(const std::shared_ptr<Instance>& alias);

  State& state_;
  Links& links_;
};

}  // namespace skein::sentinel
