// A primary that may have been replaced unheard asks the others, and is answered.
#pragma once

#include <optional>

#include <skein/cluster/failover/heir_inquiry.h>

#include "member_part.h"

namespace skein::member {

class CautionState;
class Elections;
class Heartbeats;
class TakeoverState;

class Inquiries final : public Part {
 public:
  struct Uses {
    const CautionState& caution_state;
    const Elections& elections;
    Heartbeats& heartbeats;
    const TakeoverState& takeover;
  };
  Inquiries(Knowledge& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // While nothing is in doubt, with each tick; and at the start.
  void remember_electorate() { inquiry_.remember_electorate(topology_); }
  // After each input while this primary waits for news of an heir. True when there is none, nor can be.
  [[nodiscard]] bool inquire(Now now);
  void stop() { inquiry_.stop(); }
  void forget(NodeIndex index);  // before it leaves the table

  [[nodiscard]] std::optional<HeirAnswer> answer_to(const Arrival& arrival) const;  // a PING's question
  void on_answer(const Arrival& arrival);                                           // a PONG by our link

 private:
  const Uses uses_;
  HeirInquiry inquiry_;
};

}  // namespace skein::member
