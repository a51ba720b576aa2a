#include <skein/cluster/node/shard_record/paxos.h>

#include <algorithm>
#include <utility>

#include <skein/base/paxos_acceptor.h>

namespace skein::insync {

bool apply_request(Vote& vote, const Request& request) {
  return apply_paxos_request(vote.promised, vote.accepted, request.ballot, request.value.has_value(),
                             [&] { vote.value = request.value; });
}

Proposer::Proposer(Record base, Record wanted, Ballot ballot, bool is_forced)
    : base_(std::move(base)), value_(std::move(wanted)), request_{ballot, std::nullopt, is_forced} {
  value_.id = base_.id;
  ++value_.id.number;
  if (ballot.round == 0) request_.value = value_;
}

bool Proposer::has_answered(const NodeId& acceptor) const {
  return std::ranges::find(answered_, acceptor) != answered_.end();
}

Proposer::Step Proposer::on_vote(const NodeId& acceptor, const Vote& vote) {
  if (!base_.has_acceptor(acceptor) || has_answered(acceptor)) return Step::kWait;
  const bool is_preparing = !request_.value;
  if ((is_preparing ? vote.promised : vote.accepted) != request_.ballot)
    return vote.promised > request_.ballot ? Step::kPreempted : Step::kWait;
  if (is_preparing && vote.value && vote.accepted > value_ballot_) {
    value_ballot_ = vote.accepted;
    value_ = *vote.value;
  }
  answered_.push_back(acceptor);
  if (!base_.is_quorum([&](const NodeId& node) { return has_answered(node); })) return Step::kWait;
  if (!is_preparing) return Step::kChosen;
  request_.value = value_;
  answered_.clear();
  return Step::kSend;
}

}  // namespace skein::insync
