#include "state/vote_release.h"

namespace skein::member {

namespace {

// This leaves time for a stopping primary to hand over first.
constexpr milliseconds kLongestVoteRelease{6000};

}  // namespace

void VoteRelease::on_tick() {
  waited_ = data_.is_stopping && !self().is_voter() ? waited_ + kClusterTick : milliseconds{0};
}

// Otherwise, as when the whole cluster stops, no shard can choose other primaries as its acceptors.
bool VoteRelease::are_most_primaries_up() const {
  std::size_t up = 0;
  topology_.for_each_node([&](NodeIndex, const Node& node) {
    up += node.is_voter() && !conditions_.is_unreachable(node.id) ? 1 : 0;
  });
  return 2 * up > topology_.voter_count();
}

// With `cluster-quorum nodes`, the record's primary decides (rule H7).
bool VoteRelease::may_retire_from(const insync::Record& record) const {
  const PeerReports::Peer& primary = uses_.reports.peer(record.primary().node);
  if (!primary.status || primary.health.keeps_vote || conditions_.is_unreachable(record.primary().node) ||
      waited_ > kLongestVoteRelease)
    return false;
  std::size_t staying = 0;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    staying +=
        index != kSelf && !conditions_.is_unreachable(node.id) && !uses_.reports.is_stopping(node.id) ? 1 : 0;
  });
  return staying >= insync::kMinAcceptors;
}

std::vector<NodeId> VoteRelease::find_dependents() const {
  const ShardRecords& records = uses_.records;
  std::vector<NodeId> dependents;
  if (records.saved().shards.empty() || self().is_voter() || records.leads()) return dependents;
  const auto is_up = [&](const NodeId& id) { return !conditions_.is_unreachable(id); };
  for (const insync::ShardState& state : records.saved().shards) {
    const insync::Record& record = state.record;
    const FailoverMode mode = failover_mode(&record);
    if (mode == FailoverMode::kElection || !record.has_acceptor(self().id) || !record.is_quorum(is_up))
      continue;
    if (mode == FailoverMode::kRecord ? !may_retire_from(record)
                                      : &record == records.newest() || !are_most_primaries_up())
      continue;
    for (const insync::Member& member : record.members) {
      if (member.node != self().id && records.shard_of(member.node) == record.id.shard && is_up(member.node))
        dependents.push_back(member.node);
    }
  }
  return dependents;
}

}  // namespace skein::member
