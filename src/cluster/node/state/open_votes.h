// Tracks open votes: failover votes that this node has granted without learning who won. Nodes report them in
// their PONGs, and the write lease (rules/lease.h) uses them to decide which voters count toward a
// majority.
#pragma once

#include "member_part.h"

namespace skein::member {

class Decisions;

class OpenVotes final : public Part {
 public:
  struct Uses {
    Decisions& decisions;
  };
  OpenVotes(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Records a granted vote. Returns true if the vote is new and so must be saved to nodes.conf.
  bool open(OpenVote vote, MonoTime now);
  void close_decided();  // Drops the votes whose election is decided. Called after each input.
  void forget(NodeIndex node);
  [[nodiscard]] std::vector<OpenVote> all() const;

  [[nodiscard]] Doubts doubts_for(NodeIndex to, MonoTime now) const;
  void on_answer(const Arrival& pong);  // Handles a PONG that answers one of this node's pings.
  // Logs once that a failover vote with an unknown result is blocking writes. Called after the lease is
  // updated.
  void log_wait(Now now);

 private:
  struct Given {
    OpenVote vote;
    MonoTime at;  // When the vote was last granted.
  };
  template <typename IsOver>
  void close_if(IsOver&& is_over);
  [[nodiscard]] std::vector<NodeIndex> primaries() const;

  const Uses uses_;
  std::vector<Given> given_;
  bool logged_wait_ = false;
};

}  // namespace skein::member
