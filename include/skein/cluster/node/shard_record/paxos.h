// Single-decree Paxos for the next record of a shard. This code does no I/O. The caller must save a changed
// Vote before it reports that vote to any proposer, including its own (rule 11).
#pragma once

#include <optional>
#include <vector>

#include <skein/cluster/node/shard_record/record.h>

namespace skein::insync {

// A prepare request, or an accept request if it has a value.
struct Request {
  Ballot ballot;
  std::optional<Record> value;
  bool is_forced = false;  // Acceptors take part even if they can reach the record's primary.

  friend bool operator==(const Request&, const Request&) = default;
};

// Applies a request to an acceptor's vote, and returns whether the vote has changed.
bool apply_request(Vote& vote, const Request& request);

// One attempt, with one ballot, to choose the record that follows `base`.
class Proposer {
 public:
  enum class Step : std::uint8_t {
    kWait,
    kSend,       // request() has become an accept request.
    kPreempted,  // An acceptor has promised a higher ballot.
    kChosen      // The value of request() is the next record. It may be another proposer's.
  };

  // Round 0 is reserved for the first attempt of the record's primary. It needs no prepare phase, because
  // nothing can have been accepted in a lower ballot.
  Proposer(Record base, Record wanted, Ballot ballot, bool is_forced);

  [[nodiscard]] const Request& request() const { return request_; }
  [[nodiscard]] bool has_answered(const NodeId& acceptor) const;
  // Duplicate and outdated votes are harmless.
  Step on_vote(const NodeId& acceptor, const Vote& vote);

 private:
  Record base_;
  Record value_;
  Ballot value_ballot_;  // The ballot in which `value_` was accepted, if it was adopted.
  Request request_;
  std::vector<NodeId> answered_;
};

}  // namespace skein::insync
