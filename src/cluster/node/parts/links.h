// The connections of the cluster bus: which are wanted, and whose they are.
#pragma once

#include <deque>

#include "member_part.h"

namespace skein::member {

class Links final : public Part {
 public:
  using Part::Part;

  void on_link_up(LinkId link, Now now);
  void on_link_down(LinkId link, Now now);
  bool open_link(NodeIndex index, MonoTime now);  // true when one was missing and can be tried
  [[nodiscard]] LinkId new_link(NodeIndex index);
  void close_links(NodeIndex index);
  [[nodiscard]] NodeIndex node_of_out_link(LinkId link) const;
  void note_inbound_link(const Arrival& arrival);
  // This node believes the member from now on, and so what comes by the link that it has opened.
  void trust_caller(NodeIndex index);

 private:
  // Who calls before this node has heard of it: its link is known by its name later.
  struct Caller {
    LinkId link;
    NodeId name;
    MonoTime since;
    std::string at;  // at which address of this node it ends
  };
  void note_caller(const Arrival& arrival);

  std::deque<Caller> callers_;
  std::uint64_t last_link_ = 0;
};

}  // namespace skein::member
