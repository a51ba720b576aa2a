// Detects a server that is known under several addresses, such as an IP and a hostname, a virtual IP, or a
// previous address. A run ID is generated at each start, so equal run IDs mean the same process. The Sentinel
// counts that server once and never reconfigures it through an alias, which could make it replicate from
// itself.
#pragma once

#include <memory>
#include <string>

#include "links.h"
#include "state.h"

namespace skein::sentinel {

class Aliases {
 public:
  Aliases(State& state, Links& links) : state_(state), links_(links) {}

  // Merges `server` with any known instance that has the same `run_id`. Returns true if `server` is an alias,
  // in which case the caller must ignore its INFO reply.
  bool merge_by_run_id(Instance& server, const std::string& run_id);
  // Keeps the aliases connected, and removes those that no longer respond.
  void maintain(Shard& shard);

 private:
  void make_alias(const std::shared_ptr<Instance>& one, const Instance& known);
  void forget(const std::shared_ptr<Instance>& alias);

  State& state_;
  Links& links_;
};

}  // namespace skein::sentinel
