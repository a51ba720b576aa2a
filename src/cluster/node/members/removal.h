// Removes a node from the node table and from every component that stores its index, because indexes are
// reused.
#pragma once

#include "members/handshake_places.h"
#include "state/member_part.h"

namespace skein::member {

class Decisions;
class Epochs;
class UnverifiedNodes;
class RoleChecker;
class Links;
class PubSubRelay;
class OpenVotes;
class Roles;
class NodeEditor;

class Removal final : public Part {
 public:
  struct Uses {
    Links& bus_links;
    Decisions& decisions;
    Epochs& epochs;
    UnverifiedNodes& unverified;
    RoleChecker& role_checker;
    PubSubRelay& messages;
    OpenVotes& open_votes;
    HandshakePlaces& places;
    Roles& roles;
    NodeEditor& rows;
  };
  Removal(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void remove_node(NodeIndex index);

 private:
  const Uses uses_;
};

}  // namespace skein::member
