// Members that do not answer at their address are looked for by the host name they announce: containers
// come back at new addresses, and where all have done so nobody is left to tell where the others are.
//
// A search has a link of its own, so that a name which leads nowhere never delays the link to the address.
#pragma once

#include <vector>

#include "member_part.h"

namespace skein::member {

class Addresses;
class Links;

class NameSearch final : public Part {
 public:
  struct Uses {
    Addresses& addresses;
    Links& bus_links;
  };
  NameSearch(Knowledge& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void on_tick(MonoTime now);
  // Links that are no search's are passed over.
  void on_link_up(LinkId link);
  void on_link_down(LinkId link);
  void on_packet(const Arrival& arrival);

 private:
  struct Search {
    LinkId link;
    NodeId wanted;
    MonoTime begun;
  };
  [[nodiscard]] bool is_missing(NodeIndex index, MonoTime now) const;
  void begin(NodeIndex index, MonoTime now);

  const Uses uses_;
  std::vector<Search> searches_;
  std::size_t next_ = 0;  // index at which the next tick begins
};

}  // namespace skein::member
