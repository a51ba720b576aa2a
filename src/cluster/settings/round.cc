#include <skein/cluster/settings/round.h>

#include <algorithm>

#include <skein/base/assert.h>

namespace skein::settings_record {

Electorate Electorate::of(const Store& store, const Peers& peers) {
  if (const RecordPtr& record = store.state().record)
    return {record->acceptors, record->acceptors.size() / 2 + 1};
  // Two nodes may know different members, so only unanimity makes their first rounds overlap.
  Electorate all{{store.state().node}};
  for (const auto& [id, peer] : peers.all()) all.nodes.push_back(id);
  all.needed = all.nodes.size();
  return all;
}

bool Electorate::has_quorum(const Peers& peers) const {
  const auto voters = std::ranges::count_if(nodes, [&](const NodeId& id) { return peers.can_vote(id); });
  return static_cast<std::size_t>(voters) >= needed;
}

Round::Round(Store& store, Peers& peers, const Ballot& ballot, RecordPtr wanted)
    : store_(store),
      peers_(peers),
      base_(store.status().saved),
      electorate_(Electorate::of(store, peers)),
      wanted_(std::move(wanted)),
      proposer_(ballot,
                [needed = electorate_.needed](const auto& agreed) { return agreed.size() >= needed; }) {
  SKEIN_ASSERT(store.state().record == store.saved().record && id_of(wanted_).is_successor_of(base_));
  // The first record needs all nodes, and later ones a strict majority (rule 3).
  const std::size_t voters = electorate_.nodes.size();
  SKEIN_ASSERT(base_.is_none() ? electorate_.needed == voters : 2 * electorate_.needed > voters);
}

void Round::advance(MonoTime now) {
  const NodeId& self = store_.state().node;
  if (peers_.can_vote(self)) count(self, store_.saved().vote);
  if (is_chosen_ || has_failed()) return;
  for (const NodeId& id : electorate_.nodes) {
    if (proposer_.has_answered(id) || !peers_.can_vote(id)) continue;
    if (id == self) {
      store_.vote(base_, proposer_.ballot(), proposed());
    } else if (peers_.all().at(id).saved() != base_) {
      peers_.query(id, now);  // One of the two nodes must catch up first.
    } else if (const auto [asked, is_new] = asked_at_.try_emplace(id, now);
               is_new || now - asked->second >= kResendInterval) {
      asked->second = now;
      peers_.send(id, {.kind = Message::Kind::kPropose, .ballot = proposer_.ballot(), .record = proposed()});
    }
  }
}

// The answer to another ballot must not count as a promise, because it may omit the accepted record.
void Round::on_vote(const NodeId& from, const Message& message) {
  if (message.status.saved == base_ && message.ballot == proposer_.ballot())
    count(from, {message.promised, message.accepted, message.record});
}

void Round::count(const NodeId& acceptor, const Vote& vote) {
  if (std::ranges::count(electorate_.nodes, acceptor) == 0) return;
  switch (proposer_.on_vote(acceptor, vote)) {
    case paxos::Step::kWait: break;
    case paxos::Step::kPrepared:
      proposer_.propose(wanted_);
      asked_at_.clear();
      break;
    case paxos::Step::kPreempted: higher_ballot_ = vote.promised; break;
    case paxos::Step::kChosen: is_chosen_ = true; break;
  }
}

}  // namespace skein::settings_record
