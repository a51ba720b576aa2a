// Whether this node gives its vote to a replica that wants to replace its primary.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/time.h>
#include <skein/cluster/topology/topology.h>

namespace skein {

struct VoteRequest {
  NodeIndex candidate;
  Epoch current_epoch;
  Epoch config_epoch;      // of the claim it wants to replace
  std::string_view slots;  // a bitmap: what it wants to take over
  bool forced = false;     // although the primary is up: a manual failover
};

// A primary's voting state. Before it sends a vote, the primary saves both epochs in nodes.conf, along with
// the votes that can break a tie between config epochs. The other state is lost at a restart.
struct Voter {
  struct Vote {
    NodeIndex primary;    // that was to be replaced
    NodeIndex candidate;  // who was given the vote: a replica of its, or itself when it was confirmed
    Epoch epoch;
    MonoTime at;  // MonoTime{} for a vote from before the restart.
  };
  Epoch current_epoch;
  Epoch last_vote_epoch;
  std::vector<Vote> last_votes;  // at most one for each primary
  // Bit i: a vote was given in the epoch that is i + 1 below `last_vote_epoch`. All that is not known was.
  std::uint64_t spent_below = ~std::uint64_t{0};

  // One vote in each epoch, and so at most one claim.
  [[nodiscard]] bool is_spent(Epoch epoch) const;
  void spend(Epoch epoch);
  [[nodiscard]] const Vote* last_vote_for(NodeIndex primary) const;
  void note_vote(NodeIndex primary, NodeIndex candidate, MonoTime now);
  void note_confirmation(NodeIndex primary, Epoch epoch, MonoTime now);
  // A node that is no member any more, whatever it was in a vote.
  void forget(NodeIndex node);
};

// What else a voter goes by.
struct VoteFacts {
  MonoTime now;
  milliseconds node_timeout;
  // When a packet of the candidate's primary came last; MonoTime{}: never.
  MonoTime primary_heard{};
  // When a voter that has lived before was started again; MonoTime{}: it has promised nobody anything.
  MonoTime restarted{};
  MonoTime promoted{};  // from a replica, and so to a vote
  // A majority has not answered this node lately: it may have been replaced, and its vote with it.
  bool without_lease = false;
  // No majority answers this node, which has started without data. Several may have at once, and one that was
  // replaced while it was away must not elect others: it gives no forced vote either.
  bool is_out_of_touch = false;
  // Set if the shard uses synchronous replication: whether its record names the candidate as primary.
  std::optional<bool> is_chosen{};
};

enum class VoteVerdict {
  kGrant,
  kGrantAgain,  // the same vote as before, whose answer may have been lost
  kNotAVoter,
  kStaleEpoch,
  kEpochSpent,
  kNotAReplica,
  kPrimaryUnknown,
  kNotChosen,
  kPrimaryStillUp,
  kPrimaryHeard,   // FAIL for most, but this node hears it
  kJustRestarted,  // and may have answered a ping before that it knows nothing of
  kJustPromoted,   // and the voter it has replaced may have answered one
  kNoLease,        // and may have no vote any more
  kVotedTooRecently,
  kSlotsMovedOn
};
[[nodiscard]] std::string_view name_of(VoteVerdict verdict);
[[nodiscard]] constexpr bool is_grant(VoteVerdict verdict) {
  return verdict == VoteVerdict::kGrant || verdict == VoteVerdict::kGrantAgain;
}

// Returns the replica that this node elected to replace `primary` in the config epoch of `ask`, if that
// replica owns some of the requested slots. `primary` has then taken the same epoch without votes, and its
// claim loses.
[[nodiscard]] NodeIndex find_tie_winner(const VoteRequest& ask, NodeIndex primary, const Voter& us,
                                        const Topology& topology);

// `us` has already caught up with a newer epoch in `ask`, so here it can only be equal or ahead.
//
// Beyond redis's rules an unforced vote is withheld for a node timeout after the primary was
// heard, after a restart and after a promotion: until then the primary may rely on an answer
// of this node, or of the voter it has replaced, to acknowledge writes (rules/lease.h). It is
// withheld, too, while this node does not hold its own lease: one that was replaced and has not
// heard of it would be counted by a candidate that has not heard of it either, beside a majority
// of those who have. Voters that hear each other have their leases, so no majority is ever mute
// for longer than the rejoin delay.
[[nodiscard]] VoteVerdict judge_vote(const VoteRequest& ask, const Voter& us, const Topology& topology,
                                     const VoteFacts& facts);

// The vote for a primary that asks to be confirmed in its place, in `ask.current_epoch`, as one of its
// replicas may have been elected and not be heard (rules/lease.h).
//
// Whoever was elected in an epoch below that has no majority any more to answer it. After a standstill of a
// whole cluster all its primaries may ask at once, each in an epoch of its own: this node's may be ahead of
// theirs. `facts.without_lease` means here that no majority answers this node at all: where all are in doubt
// somebody has to begin.
[[nodiscard]] VoteVerdict judge_confirmation(const VoteRequest& ask, const Voter& us,
                                             const Topology& topology, const VoteFacts& facts);

// The refusal or grant in the words of the log.
[[nodiscard]] std::string describe_vote(VoteVerdict verdict, const VoteRequest& ask, const Voter& us,
                                        const Topology& topology, const VoteFacts& facts);

}  // namespace skein
