// One attempt of this node to choose the next settings record.
#pragma once

#include <skein/cluster/settings/peers.h>

namespace skein::settings_record {

// The nodes that choose the next record, and how many of them must agree.
struct Electorate {
  std::vector<NodeId> nodes;
  std::size_t needed = 0;

  [[nodiscard]] static Electorate of(const Store& store, const Peers& peers);
  [[nodiscard]] bool has_quorum(const Peers& peers) const;
};

class Round {
 public:
  // The store's record must be saved. The round must be dropped when that record is replaced.
  Round(Store& store, Peers& peers, const Ballot& ballot, RecordPtr wanted);

  // Sends the requests that are due, and counts this node's own vote once it is saved.
  void advance(MonoTime now);
  void on_vote(const NodeId& from, const Message& message);

  [[nodiscard]] const RecordPtr& wanted() const { return wanted_; }
  // Returns null during the prepare phase. Afterwards it can be another proposer's record.
  [[nodiscard]] const RecordPtr& proposed() const { return proposer_.value(); }
  [[nodiscard]] bool is_chosen() const { return is_chosen_; }
  [[nodiscard]] bool has_failed() const {
    return higher_ballot_ != Ballot{} || !electorate_.has_quorum(peers_);
  }
  [[nodiscard]] const Ballot& higher_ballot() const { return higher_ballot_; }

 private:
  void count(const NodeId& acceptor, const Vote& vote);

  Store& store_;
  Peers& peers_;
  RecordId base_;
  Electorate electorate_;
  RecordPtr wanted_;
  paxos::Proposer<std::uint64_t, RecordPtr> proposer_;
  std::map<NodeId, MonoTime> asked_at_;  // The times of the requests in the current phase.
  bool is_chosen_ = false;
  Ballot higher_ballot_;
};

}  // namespace skein::settings_record
