// Finds unreachable nodes by their announced host names. Containers restart with new IP addresses, and if all
// of them do, gossip cannot supply the addresses. Each search uses a separate link, so that a bad name never
// delays reconnecting to the known address.
#pragma once

#include <vector>

#include "state/member_part.h"

namespace skein::member {

class Addresses;
class Links;

class NameSearch final : public Part {
 public:
  struct Uses {
    Addresses& addresses;
    Links& bus_links;
  };
  NameSearch(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void on_tick(MonoTime now);
  // These handlers ignore links that were not opened for a host name search.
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
  std::size_t next_ = 0;  // The node index at which the next tick resumes scanning.
};

}  // namespace skein::member
