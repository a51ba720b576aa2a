// Decides when to accept a new address for another node. own_address.h handles this node's address.
#pragma once

#include "state/member_part.h"

namespace skein::member {

class Decisions;
class Links;
class OwnAddress;
class NodeEditor;

class Addresses final : public Part {
 public:
  struct Uses {
    Links& bus_links;
    Decisions& decisions;
    const OwnAddress& own_address;
    NodeEditor& rows;
  };
  Addresses(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void update_address(const Arrival& arrival);
  // Records that the node has answered at the address that this node has for it.
  void note_answer(NodeIndex index);
  void learn_address_from(const GossipEntry& entry, NodeIndex index, MonoTime now);
  void adopt_address(NodeIndex index, const NodeAddress& address, MonoTime now);

 private:
  const Uses uses_;
};

}  // namespace skein::member
