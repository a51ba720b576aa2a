// Adds nodes to the node table, through MEET handshakes or as unverified nodes from gossip
// (unverified_nodes.h).
#pragma once

#include <algorithm>

#include "members/handshake_places.h"
#include "members/hearsay_rate.h"
#include "state/bans.h"
#include "state/member_part.h"

namespace skein::member {

class Addresses;
class Decisions;
class UnverifiedNodes;
class Heartbeats;
class Links;
class Removal;
class NodeEditor;

class Discovery final : public Part {
 public:
  struct Uses {
    Addresses& addresses;
    Bans& bans;
    Links& bus_links;
    Decisions& decisions;
    UnverifiedNodes& unverified;
    Heartbeats& heartbeats;
    HandshakePlaces& places;
    Removal& removal;
    NodeEditor& rows;
  };
  Discovery(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void meet(const NodeAddress& address, MonoTime now);
  void start_handshake_with_sender(const Arrival& arrival);
  // Returns true if the handshake added a new member. On false, the caller must stop processing the packet.
  bool finish_handshake(Arrival& arrival);
  void expire_handshake(NodeIndex index, MonoTime now);
  // Makes repeat_meet() watch a member that should learn of this node from gossip.
  void expect_connection(NodeIndex index) { links(index).meets_sent = std::max(links(index).meets_sent, 1); }
  // Sends MEET again to a member that answers, but has not connected back.
  void repeat_meet(NodeIndex index, Now now);

  // These two add a node that is known only from gossip. They return false if a size or rate limit prevents
  // that.
  bool on_gossip_about_unknown(const Arrival& arrival, const GossipEntry& entry);
  bool add_unverified(Node node, MonoTime now);
  void expire_unverified(NodeIndex index, MonoTime now);

 private:
  [[nodiscard]] bool is_handshake_under_way(const NodeAddress& address) const;
  // Sends the new node gossip about the other members immediately. Heartbeats carry only a few entries each,
  // and a tool that adds a replica sends CLUSTER REPLICATE about a second after MEET.
  void introduce_members_to(NodeIndex newcomer, Now now);
  [[nodiscard]] NodeIndex choose_node_to_evict(MonoTime now) const;

  const Uses uses_;
  HearsayRate hearsay_rate_;
};

}  // namespace skein::member
