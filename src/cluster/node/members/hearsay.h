// Nodes that this one has only been told of.
//
// Gossip names nodes, and a checksum proves nothing about who has made the packet. So a node that gossip
// names is asked where it is said to be, and only its own answer by this node's link makes it a member: until
// then it is shown to operators, but neither believed, nor saved, nor told on. Adding and dropping such nodes
// is left to newcomers.h.
#pragma once

#include "member_part.h"

namespace skein::member {

class Links;

class Hearsay final : public Part {
 public:
  struct Uses {
    Links& bus_links;
  };
  Hearsay(Knowledge& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void begin_hearsay(NodeIndex index, MonoTime now);
  // The node has answered, or an operator means it: from now on it is saved and told on.
  void end_hearsay(NodeIndex index);
  void forget(NodeIndex index);  // the node is about to be removed

  // The node is hearsay, and nothing that is this node's own to say depends on it.
  [[nodiscard]] bool is_only_said(NodeIndex index) const;
  [[nodiscard]] std::size_t count() const { return count_; }

 private:
  const Uses uses_;
  std::size_t count_ = 0;
};

}  // namespace skein::member
