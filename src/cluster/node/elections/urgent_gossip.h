// Announces PFAIL reports and a change of this node's primary immediately. Regular gossip could take up to
// half the node timeout to spread them.
#pragma once

#include "state/member_part.h"
#include "state/node_quorum.h"

namespace skein::member {

class Elections;
class Heartbeats;

class UrgentGossip final : public Part {
 public:
  struct Uses {
    Elections& elections;
    Heartbeats& heartbeats;
    const NodeQuorum& quorum;
  };
  UrgentGossip(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void spread_pfail(NodeIndex index, Now now);  // Called when this node has just marked `index` as PFAIL.
  void note_new_primary() { has_new_primary_ = true; }
  void repeat_pfails();       // Schedules recent PFAIL reports to be sent again. Called each tick.
  void send_pfails(Now now);  // Sends the pending PFAIL reports. Called after each input.
  void announce_primary(Now now);

 private:
  const Uses uses_;
  bool has_unsent_pfails_ = false;
  bool has_new_primary_ = false;  // This node has changed its primary and has yet to announce that.
  int repeat_ticks_ = 0;          // Counts down the ticks during which PFAIL reports are repeated.
};

}  // namespace skein::member
