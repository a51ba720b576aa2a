// News that other members hear at once, where gossip by turns would take up to half the node timeout.
#pragma once

#include "member_part.h"

namespace skein::member {

class Elections;
class Heartbeats;

class UrgentNews final : public Part {
 public:
  struct Uses {
    Elections& elections;
    Heartbeats& heartbeats;
  };
  UrgentNews(Knowledge& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void spread_suspicion(NodeIndex index, Now now);  // the node has just become PFAIL here
  void note_new_primary() { has_new_primary_ = true; }
  void repeat_suspicions();       // each tick
  void tell_suspicions(Now now);  // the suspicions still to tell, at the end of an input
  void tell_new_primary(Now now);

 private:
  const Uses uses_;
  bool has_suspicions_to_tell_ = false;
  bool has_new_primary_ = false;  // and the others are to hear of it
  int ticks_of_news_ = 0;         // while suspicions are told again
};

}  // namespace skein::member
