// Detects that this node has been removed from its cluster, by CLUSTER DRAIN or CLUSTER FORGET.
//
// The other nodes still answer the pings of a removed node, but do not connect to it. A closed bus port has
// the same symptom, so the node asks the primaries whether they know it. Only a node whose shard has no slots
// asks, because only such a node can be reset without losing data.
#pragma once

#include <set>

#include "state/member_part.h"

namespace skein::member {

class Heartbeats;

class RemovalCheck final : public Part {
 public:
  struct Uses {
    Heartbeats& heartbeats;
  };
  RemovalCheck(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // If this node may have been removed, asks the primaries whether they know it, and updates is_removed().
  // The check is skipped while `is_joining` is true, because the other nodes need not know this node yet.
  void on_tick(bool is_joining, Now now);
  void on_answer(const Arrival& arrival);

  // Whether most primaries say that they do not know this node, and none is connected to it.
  [[nodiscard]] bool is_removed() const { return is_removed_; }

 private:
  [[nodiscard]] bool may_be_removed() const;

  const Uses uses_;
  std::set<NodeId> unknown_to_;
  bool is_removed_ = false;
};

}  // namespace skein::member
