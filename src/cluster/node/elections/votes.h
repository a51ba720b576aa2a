// The votes this node gives to replicas, and what the log says of each verdict.
#pragma once

#include "state/member_part.h"

namespace skein::member {

class GuardState;
class Decisions;
class Epochs;
class Heartbeats;
class OpenVotes;
class ManualFailoverState;
class ShardRecords;

class Votes final : public Part {
 public:
  struct Uses {
    const GuardState& guard_state;
    Decisions& decisions;
    Epochs& epochs;
    Heartbeats& heartbeats;
    OpenVotes& open_votes;
    const ManualFailoverState& mf_state;
    const ShardRecords& records;
  };
  Votes(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void on_vote_request(const Arrival& arrival);
  // Sends the requester an UPDATE about each other node that owns requested slots in the same config epoch.
  // `primary` is the node to replace or confirm. Call this before voting, so that the UPDATE arrives first.
  void report_tied_owners(const VoteRequest& ask, NodeIndex primary, MonoTime now);
  void tell_vote(VoteVerdict verdict, const VoteRequest& ask, const VoteFacts& facts, Now now);

 private:
  struct ToldVote {
    NodeIndex candidate = kNoNode;
    Epoch epoch;
    VoteVerdict verdict = VoteVerdict::kNotAVoter;
    friend bool operator==(const ToldVote&, const ToldVote&) = default;
  };
  void tell_of_missing_slots(const Arrival& arrival);

  const Uses uses_;
  ToldVote told_vote_;
};

}  // namespace skein::member
