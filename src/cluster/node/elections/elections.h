// A replica's election, from its primary's failure to the majority of votes. Taking the place is
// promotion.h's.
#pragma once

#include <skein/cluster/node/rules/election.h>
#include <skein/cluster/node/rules/election_queue.h>

#include "state/member_part.h"

namespace skein::member {

class Datasets;
class Decisions;
class Epochs;
class Heartbeats;
class SlotMoves;
class ManualFailoverState;
class ShardRecords;

class Elections final : public Part {
 public:
  struct Uses {
    Decisions& decisions;
    Epochs& epochs;
    Heartbeats& heartbeats;
    const SlotMoves& moves;
    const ManualFailoverState& mf_state;
    const ShardRecords& records;
    const Datasets& datasets;
  };
  Elections(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void run_election(Now now);  // each tick, and after what may carry it further
  void on_wake(Now now);
  void stop() { election_.stop(); }
  void end_election();  // the votes asked for count no more
  // A voter's AUTH_ACK. The epoch of the election when it is won with this vote.
  [[nodiscard]] std::optional<Epoch> count_vote(const Arrival& arrival);
  void on_rival(const Arrival& arrival);  // another replica's AUTH_REQUEST, besides the vote
  // Votes may make this node a primary at any moment.
  [[nodiscard]] bool is_asking() const { return election_.round().has_value(); }
  [[nodiscard]] bool is_election_due(const Arrival& arrival) const;
  void ask_rivals(MonoTime now);  // for their offsets
  // Returns whether this replica's data allows its promotion by the votes that it has requested.
  [[nodiscard]] bool may_win(MonoTime now) const;

 private:
  [[nodiscard]] bool is_forced() const;
  [[nodiscard]] StandingFacts standing_facts(MonoTime now) const;
  [[nodiscard]] Election::Situation election_situation(Now now);
  void ping_rivals(MonoTime now);
  void ask_for_votes(Now now);
  void repeat_request(Now now);
  void send_request(NodeIndex to, MonoTime now);
  void tell_standing(StandVerdict verdict, const StandingFacts& facts, Now now);
  void tell_election(Election::Step step, const Election::Situation& situation, Now now);

  const Uses uses_;
  Election election_;
  ElectionQueue election_queue_;
  ElectionQueue::Turn turn_;
  MonoTime wakes_at_{};  // for its turn, as asked for last
  std::vector<NodeIndex> rivals_;
  MonoTime rivals_asked_{};
  MonoTime rivals_pinged_{};
  NodeIndex newer_candidate_ = kNoNode;
  std::uint64_t election_revision_ = 0;  // of the topology, when the election was last looked at
  StandVerdict told_standing_ = StandVerdict::kNotAReplica;
  Election::Step told_step_ = Election::Step::kRest;
};

}  // namespace skein::member
