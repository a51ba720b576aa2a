// The votes that this node has given without hearing who won, and what pongs say of such votes.
//
// The lease decides what follows from them for a majority: failover/lease.h.
#pragma once

#include "member_part.h"

namespace skein::member {

class Decisions;

class OpenVotes final : public Part {
 public:
  struct Uses {
    Decisions& decisions;
  };
  OpenVotes(Knowledge& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // True when it was not open yet, and so is not on the disk.
  bool open(OpenVote vote, MonoTime now);
  void close_decided();  // after each input
  void forget(NodeIndex node);
  [[nodiscard]] std::vector<OpenVote> all() const;

  [[nodiscard]] Doubts doubts_for(NodeIndex to, MonoTime now) const;
  void on_answer(const Arrival& pong);  // by this node's own link
  void tell_wait(Now now);              // once the lease is judged

 private:
  struct Given {
    OpenVote vote;
    MonoTime at;  // for the last time
  };
  template <typename IsOver>
  void close_if(IsOver&& is_over);
  [[nodiscard]] std::vector<NodeIndex> primaries() const;

  const Uses uses_;
  std::vector<Given> given_;
  bool wait_was_told_ = false;
};

}  // namespace skein::member
