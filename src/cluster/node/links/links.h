// Opens and closes cluster bus links, and tracks which node each belongs to. It does not send packets.
#pragma once

#include <deque>

#include "state/member_part.h"

namespace skein::member {

class OwnAddress;
class NodeEditor;

class Links final : public Part {
 public:
  struct Uses {
    const OwnAddress& own_address;
    NodeEditor& rows;
  };
  Links(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  bool open_link(NodeIndex index, MonoTime now);  // Returns true if it started a connection attempt.
  [[nodiscard]] LinkId new_link(NodeIndex index);
  void close_links(NodeIndex index);
  void close_out_link(NodeIndex index, MonoTime now);
  void close_in_link(NodeIndex index);  // The peer is expected to reconnect.
  // Records since when the outbound link has been failing. While `since` is set, packets are sent on the
  // inbound link. See NodeLinks::sending.
  void set_out_failing(NodeIndex index, std::optional<MonoTime> since);
  // Clears the node's address and closes its links, because a different node answers at that address.
  void lose_address(NodeIndex index, MonoTime now);

  // Marks an outbound link as connected and returns its node. Returns kNoNode if the link is no node's
  // pending outbound link.
  [[nodiscard]] NodeIndex note_link_up(LinkId link);
  void note_out_link_down(LinkId link, MonoTime now);
  // Counts a reconnect as failed if both links to the node have closed and the attempt gets no answer, as
  // when a container's address vanishes with its process. The attempt itself continues.
  void detect_hung_reconnect(NodeIndex index, MonoTime now);
  // Handles a closed inbound link, and returns the nodes that were using it.
  [[nodiscard]] std::vector<NodeIndex> note_inbound_link_down(LinkId link);

  [[nodiscard]] NodeIndex node_of_out_link(LinkId link) const;
  void note_inbound_link(const Arrival& arrival);
  // Marks the inbound link of a newly verified node as trusted.
  void trust_inbound(NodeIndex index);

 private:
  // An inbound link from a node that is not known yet. It is matched by node ID once that node is verified.
  struct UnknownPeer {
    LinkId link;
    NodeId name;
    MonoTime since;
    std::string at;  // The local IP address that the peer connected to.
  };
  void set_in_link(NodeIndex index, LinkId link);
  void note_unknown_peer(const Arrival& arrival);

  const Uses uses_;
  std::deque<UnknownPeer> unknown_;
  std::uint64_t last_link_ = 0;
};

}  // namespace skein::member
