// Tracks unverified nodes, which are known only from gossip. Gossip can be forged, so a node becomes a member
// only after it answers on a link that this node opened to its address. Until then it is shown to operators,
// but it is not trusted, saved or included in gossip. discovery.h adds and removes such nodes.
#pragma once

#include "state/member_part.h"

namespace skein::member {

class Links;

class UnverifiedNodes final : public Part {
 public:
  struct Uses {
    Links& bus_links;
  };
  UnverifiedNodes(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void mark_unverified(NodeIndex index, MonoTime now);
  // Marks the node as verified, because it answered or an operator's command named it. It is saved and
  // included in gossip from now on.
  void mark_verified(NodeIndex index);
  void forget(NodeIndex index);  // Must be called before the node is removed from the table.

  // Returns whether the node is unverified, owns no slots, and is not part of a slot migration with this
  // node.
  [[nodiscard]] bool is_evictable(NodeIndex index) const;
  [[nodiscard]] std::size_t count() const { return count_; }

 private:
  const Uses uses_;
  std::size_t count_ = 0;
};

}  // namespace skein::member
