#include <fmt/format.h>

#include <algorithm>

#include <skein/cluster/node/types/names.h>

#include "decisions.h"
#include "open_votes.h"

namespace skein::member {

namespace {

std::vector<NodeIndex> each_once(std::vector<NodeIndex> nodes) {
  std::sort(nodes.begin(), nodes.end(), [](NodeIndex a, NodeIndex b) { return a.value < b.value; });
  nodes.erase(std::unique(nodes.begin(), nodes.end()), nodes.end());
  return nodes;
}

}  // namespace

bool OpenVotes::open(OpenVote vote, MonoTime now) {
  const bool is_new = std::erase_if(given_, [&](const Given& given) { return given.vote == vote; }) == 0;
  given_.push_back({vote, now});
  lease_.on_doubts(kSelf, false, primaries());
  return is_new;
}

template <typename IsOver>
void OpenVotes::close_if(IsOver&& is_over) {
  if (std::erase_if(given_, is_over) == 0) return;
  lease_.on_doubts(kSelf, false, primaries());
  save_lazily();
}

// An election is decided once the old primary is no longer a voter, because the winner has taken its slots.
void OpenVotes::close_decided() {
  close_if([&](const Given& given) {
    return !self().is_voter() || !topology_.node(given.vote.primary).is_voter();
  });
}

// Drops the votes that involve a removed node. With CLUSTER FORGET, the operator asserts that the node is not
// serving clients.
void OpenVotes::forget(NodeIndex node) {
  close_if([&](const Given& given) { return given.vote.primary == node || given.vote.candidate == node; });
}

std::vector<OpenVote> OpenVotes::all() const {
  std::vector<OpenVote> votes;
  votes.reserve(given_.size());
  for (const Given& given : given_) votes.push_back(given.vote);
  return votes;
}

std::vector<NodeIndex> OpenVotes::primaries() const {
  std::vector<NodeIndex> named;
  named.reserve(given_.size());
  for (const Given& given : given_) named.push_back(given.vote.primary);
  return each_once(std::move(named));
}

// Returns this node's failover votes whose result is unknown, to report in a PONG to `to`. Only Skein nodes
// understand this report.
Doubts OpenVotes::doubts_for(NodeIndex to, MonoTime now) const {
  if (!settings_.mark_packets || to.is_none() || !announced(to).is_skein()) return {};
  Doubts doubts{.is_unsure = lease_.is_unsure(now)};
  for (const NodeIndex primary : primaries()) doubts.voted_out.push_back(topology_.node(primary).id);
  return doubts;
}

void OpenVotes::on_answer(const Arrival& pong) {
  const Doubts& doubts = pong.packet.doubts;
  std::vector<NodeIndex> named;
  for (const NodeId& id : doubts.voted_out) {
    if (const NodeIndex index = topology_.find(id); !index.is_none()) named.push_back(index);
  }
  lease_.on_doubts(pong.responder(), doubts.is_unsure, each_once(std::move(named)));
  if (doubts.is_unsure) return;
  // Drop the votes that were cast to replace the responder, if it has answered a ping sent after the vote. At
  // this point the responder is either sure that it is still the primary, or runs a server that cannot report
  // otherwise.
  close_if([&](const Given& given) {
    return given.vote.primary == pong.responder() && lease_.answered(pong.responder()) > given.at;
  });
}

void OpenVotes::log_wait(Now now) {
  if (lease_.is_good(now.mono)) {
    logged_wait_ = false;
    return;
  }
  if (logged_wait_ || lease_.voted_out().empty()) return;
  logged_wait_ = true;
  uses_.decisions.decide(
      EventLevel::kWarning, "kVotedOut",
      fmt::format(
          "Writes are blocked: a replica of {} received failover votes, and this node does not know the result. Writes resume when all replicas of that primary, or a majority of the other primaries, respond. Use CLUSTER FORGET on a replica that is permanently gone. If it was elected, its writes are lost",
          name_node(topology_.node(lease_.voted_out().front()))),
      now);
}

}  // namespace skein::member
