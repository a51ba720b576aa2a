// The connections of the cluster bus: which are wanted, and whose they are. Nothing is sent from here.
#pragma once

#include <deque>

#include "member_part.h"

namespace skein::member {

class OwnAddress;
class Rows;

// Returns whether this node should help `replica` become a primary, as far as the links show. Clients may be
// unable to reach a replica that accepts no connection from here, so it comes after any sibling that does.
[[nodiscard]] bool is_reachable_candidate(const Knowledge& shared, NodeIndex replica);

class Links final : public Part {
 public:
  struct Uses {
    const OwnAddress& own_address;
    Rows& rows;
  };
  Links(Knowledge& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  bool open_link(NodeIndex index, MonoTime now);  // true when one was missing and can be tried
  [[nodiscard]] LinkId new_link(NodeIndex index);
  void close_links(NodeIndex index);
  void close_out_link(NodeIndex index, MonoTime now);
  void close_in_link(NodeIndex index);  // the member opens a new one
  // Chooses the link to send on: the inbound one while `since` is set. See NodeLinks::sending.
  void set_out_failing(NodeIndex index, std::optional<MonoTime> since);
  void lose_address(NodeIndex index, MonoTime now);  // another node answers there

  // The member to which this node's link has just come up; none for any other link.
  [[nodiscard]] NodeIndex note_link_up(LinkId link);
  void note_out_link_down(LinkId link, MonoTime now);
  // The members whose link to this node it was.
  [[nodiscard]] std::vector<NodeIndex> note_inbound_link_down(LinkId link);

  [[nodiscard]] NodeIndex node_of_out_link(LinkId link) const;
  void note_inbound_link(const Arrival& arrival);
  // This node believes the member from now on, and so what comes by the link that it has opened.
  void trust_caller(NodeIndex index);

 private:
  // A node that calls before this one has heard of it: its link is known by its name later.
  struct Caller {
    LinkId link;
    NodeId name;
    MonoTime since;
    std::string at;  // at which address of this node it ends
  };
  void set_in_link(NodeIndex index, LinkId link);
  void note_caller(const Arrival& arrival);

  const Uses uses_;
  std::deque<Caller> callers_;
  std::uint64_t last_link_ = 0;
};

}  // namespace skein::member
