// Single-value Paxos, which chooses the layout of a new cluster and each record of a shard. This code does no
// I/O: its users define the messages, the quorum and the retries.
//
// `Id` identifies a proposer. A default-constructed `Value`, such as an empty optional, means no value. A
// prepare request consists of a ballot and no value. An accept request consists of a ballot and a value.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <set>
#include <utility>

#include <skein/base/assert.h>
#include <skein/base/ids.h>

namespace skein::paxos {

// Identifies one attempt by one proposer. The proposer must never propose two values in the same ballot, even
// after a restart. A default-constructed Ballot means no ballot.
template <typename Id>
struct Ballot {
  std::uint64_t round = 0;
  Id proposer{};
  friend auto operator<=>(const Ballot&, const Ballot&) = default;
};

// An acceptor's state, which is also its reply to every request.
template <typename Id, typename Value>
struct Vote {
  Ballot<Id> promised;  // The acceptor rejects lower ballots.
  Ballot<Id> accepted;  // The ballot in which it accepted `value`.
  Value value{};
  friend bool operator==(const Vote&, const Vote&) = default;

  // Applies a prepare or accept request, and returns whether the vote has changed. The caller must save a
  // changed vote before reporting it to a proposer, even to the proposer on the same node.
  bool apply(const Ballot<Id>& ballot, const Value& proposed) {
    if (ballot < promised) return false;
    const bool accepts = proposed != Value{} && accepted != ballot;
    if (accepts) {
      accepted = ballot;
      value = proposed;
    }
    return std::exchange(promised, ballot) != ballot || accepts;
  }

  // If `other` holds a value that was accepted in a higher ballot, replaces this vote with `other`.
  void keep_latest(const Vote& other) {
    if (other.accepted > accepted && other.value != Value{}) *this = other;
  }
};

enum class Step : std::uint8_t {
  kWait,
  kPrepared,   // A quorum has promised. The caller must call propose() and send the accept request.
  kPreempted,  // An acceptor has promised a higher ballot.
  kChosen      // A quorum has accepted value(), which may be another proposer's.
};

// One attempt to choose a value. The request to send to the acceptors is ballot() and value().
template <typename Id, typename Value>
class Proposer {
 public:
  // Any two sets of acceptors for which this returns true must overlap.
  using IsQuorum = std::function<bool(const std::set<NodeId>&)>;

  Proposer(const Ballot<Id>& ballot, IsQuorum is_quorum)
      : ballot_(ballot), is_quorum_(std::move(is_quorum)) {}

  [[nodiscard]] const Ballot<Id>& ballot() const { return ballot_; }
  [[nodiscard]] const Value& value() const { return value_; }
  [[nodiscard]] bool has_answered(const NodeId& acceptor) const { return answered_.contains(acceptor); }

  // Starts the accept phase. If acceptors reported accepted values, the one with the highest ballot is
  // proposed instead of `wanted`, because it may already be chosen. The caller must wait for kPrepared first,
  // unless no lower ballot can exist.
  void propose(const Value& wanted) {
    // A ballot gets exactly one value, and a prepare phase that has begun must have reached its quorum.
    SKEIN_ASSERT(value_ == Value{} && wanted != Value{});
    SKEIN_ASSERT(answered_.empty() || is_quorum_(answered_));
    value_ = latest_.value == Value{} ? wanted : latest_.value;
    answered_.clear();
  }

  // Processes an acceptor's reply, and returns the caller's next step. Duplicate and outdated replies are
  // harmless.
  Step on_vote(const NodeId& acceptor, const Vote<Id, Value>& vote) {
    if (has_answered(acceptor)) return Step::kWait;
    const bool is_preparing = value_ == Value{};
    if ((is_preparing ? vote.promised : vote.accepted) != ballot_)
      return vote.promised > ballot_ ? Step::kPreempted : Step::kWait;
    if (is_preparing) latest_.keep_latest(vote);
    answered_.insert(acceptor);
    if (!is_quorum_(answered_)) return Step::kWait;
    return is_preparing ? Step::kPrepared : Step::kChosen;
  }

 private:
  Ballot<Id> ballot_;
  IsQuorum is_quorum_;
  Value value_{};
  Vote<Id, Value> latest_;
  std::set<NodeId> answered_;  // The acceptors that have agreed in the current phase.
};

}  // namespace skein::paxos
