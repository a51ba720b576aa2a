#include "state/node_quorum.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/cluster/gossip/hosts.h>
#include <skein/cluster/node/shard_record/acceptors.h>

namespace skein::member {

namespace {

// Pings leave only at ticks, so a node with a shorter timeout would keep cutting itself off.
constexpr milliseconds kMinCutOffTime{500};
constexpr seconds kRefusalLifetime{60};

}  // namespace

const insync::Record* NodeQuorum::find_record_with_claim() const {
  const insync::Record* found =
      uses_.records.mode() == FailoverMode::kRecord ? uses_.records.record() : nullptr;
  if (found != nullptr || !holds_claims_) return found;
  topology_.for_each_node([&](NodeIndex, const Node& node) {
    const insync::Record* theirs =
        found == nullptr && node.is_voter() ? uses_.records.record_of(node.id) : nullptr;
    if (failover_mode(theirs) == FailoverMode::kRecord) found = theirs;
  });
  return found;
}

bool NodeQuorum::knows_claim_with_slots() const {
  bool knows = false;
  topology_.for_each_node([&](NodeIndex, const Node& node) {
    const insync::ShardState* state =
        node.is_voter() ? uses_.records.find(uses_.records.shard_of(node.id)) : nullptr;
    knows = knows || (state != nullptr && state->has_claim());
  });
  return knows;
}

const insync::Record* NodeQuorum::record() const {
  if (!holds_claims_ || uses_.records.mode() == FailoverMode::kRecord) return find_record_with_claim();
  const bool shard_has_slots = topology_.node(self().primary.is_none() ? kSelf : self().primary).is_voter();
  return shard_has_slots ? nullptr : find_record_with_claim();
}

bool NodeQuorum::reaches_quorum() const {
  return record() != nullptr ? !is_cut_off_
                             : topology_.census().reachable_voters > topology_.voter_count() / 2;
}

std::uint64_t NodeQuorum::timeout_ticks() const {
  return static_cast<std::uint64_t>(std::max(settings_.node_timeout, kMinCutOffTime) / kClusterTick);
}

std::uint64_t NodeQuorum::counts_until(const NodeId& node) const {
  if (node == self().id) return shared_.ticks + timeout_ticks();
  const auto found = answers_.find(node);
  return found == answers_.end() ? 0 : found->second;
}

// A node that was reset or has forgotten this member still answers pings, but would not vote.
void NodeQuorum::on_answer(const Arrival& arrival) {
  if (!uses_.records.is_in_use() || !arrival.sender_is_settled || !announced(arrival.sender).is_skein())
    return;
  const auto& status = uses_.reports.peer(arrival.packet.sender).status;
  if (uses_.records.is_member() && status && status->yours.shard == 0) return;
  answers_[arrival.packet.sender] = shared_.ticks + timeout_ticks();
  has_new_answer_ = true;
}

bool NodeQuorum::is_answering(const NodeId& node) const {
  return counts_until(node) > shared_.ticks && !conditions_.is_unreachable(node);
}

void NodeQuorum::update() {
  lease_.set_waived(uses_.records.mode() == FailoverMode::kRecord);
  const std::uint64_t stamp = 1 + shared_.ticks + uses_.records.revision() + topology_.voters_revision();
  const bool has_changed = std::exchange(seen_stamp_, stamp) != stamp;
  if (has_changed) {
    holds_claims_ = uses_.records.holds_claims();
    is_used_by_a_shard_ = holds_claims_ && knows_claim_with_slots();
    update_wanted();
    if (answers_.size() > topology_.node_count())
      std::erase_if(answers_, [&](const auto& entry) { return topology_.find(entry.first).is_none(); });
  }
  // An earlier answer must not outlast a node timeout that has been lowered.
  if (const std::uint64_t timeout = timeout_ticks(); std::exchange(seen_timeout_, timeout) > timeout) {
    for (auto& entry : answers_) entry.second = std::min(entry.second, shared_.ticks + timeout);
  }
  if (has_changed || (has_new_answer_ && is_cut_off_)) update_cut_off();
}

void NodeQuorum::update_cut_off() {
  const insync::Record* listed = record();
  has_new_answer_ = false;
  // A node that was serving has one node timeout to hear from its first acceptors, or from new ones.
  if (listed == nullptr) {
    is_cut_off_ = false;
    if (shared_.state == ClusterState::kOk) quorum_until_ = counts_until(self().id);
    return;
  }
  quorum_until_ = std::min(quorum_until_, counts_until(self().id));
  for (const NodeId& acceptor : listed->acceptors) {
    const std::uint64_t until = counts_until(acceptor);
    if (until > quorum_until_ &&
        listed->is_quorum([&](const NodeId& id) { return counts_until(id) >= until; }))
      quorum_until_ = until;
  }
  is_cut_off_ = quorum_until_ <= shared_.ticks;
}

std::vector<NodeIndex> NodeQuorum::choose_pings() const {
  std::vector<NodeIndex> due;
  const insync::Record* listed = record();
  if (listed == nullptr) return due;
  // A primary pings as often as for a write lease. Other nodes serve no writes, and can do with a smaller
  // margin.
  const std::uint64_t margin = self().is_voter() ? timeout_ticks() * 2 / 3 : (timeout_ticks() + 1) / 2;
  for (const NodeId& acceptor : listed->acceptors) {
    if (counts_until(acceptor) > shared_.ticks + margin) continue;
    if (const NodeIndex index = topology_.find(acceptor); !index.is_none()) due.push_back(index);
  }
  return due;
}

bool NodeQuorum::agrees_on_failure(const insync::Record& listed, NodeIndex suspect, MonoTime now) const {
  return topology_.node(suspect).is_suspected() && listed.is_quorum([&](const NodeId& id) {
    return id == self().id ||
           has_fail_report(health_.at(suspect), topology_.find(id), now, settings_.node_timeout);
  });
}

std::vector<NodeId> NodeQuorum::find_observers() const {
  std::vector<NodeId> observers;
  for (const insync::ShardState& state : uses_.records.saved().shards) {
    const insync::Record& listed = state.record;
    if (failover_mode(&listed) != FailoverMode::kRecord || !listed.has_acceptor(self().id)) continue;
    for (const insync::Member& member : listed.members) observers.push_back(member.node);
    if (&listed == record())
      observers.insert(observers.end(), listed.acceptors.begin(), listed.acceptors.end());
  }
  return observers;
}

bool NodeQuorum::depends_on(NodeIndex index) const {
  const ShardRecords& records = uses_.records;
  const NodeId& node = topology_.node(index).id;
  if (records.mode() != FailoverMode::kRecord || records.record()->primary().node == node) return false;
  const auto is_up = [&](const NodeId& id) { return !conditions_.is_unreachable(id); };
  return records.record()->is_quorum(is_up) &&
         !records.record()->is_quorum([&](const NodeId& id) { return id != node && is_up(id); });
}

std::vector<NodeId> NodeQuorum::find_nodes_without(ClusterQuorum value) const {
  std::vector<NodeId> nodes;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (!node.in_handshake() && (index == kSelf ? settings_.quorum : announced(index).quorum) != value)
      nodes.push_back(node.id);
  });
  return nodes;
}

// The cluster changes its quorum only when all nodes agree. A node that joins without the setting therefore
// follows the cluster, even as a primary.
void NodeQuorum::update_wanted() {
  const bool has_setting = settings_.quorum == ClusterQuorum::kNodes;
  is_retired_ = false;
  is_wanted_ = uses_.records.mode() == FailoverMode::kRecord;
  if (has_setting ? is_wanted_ : !holds_claims_) return;
  const bool all_want_primaries = find_nodes_without(ClusterQuorum::kPrimaries).empty();
  if (uses_.records.mode() == FailoverMode::kRecord) {
    is_wanted_ = !all_want_primaries;
    return;
  }
  bool any_wants_nodes = has_setting;
  bool has_redis_node = false;
  bool are_synchronous = topology_.voter_count() > 0;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    any_wants_nodes = any_wants_nodes || announced(index).quorum == ClusterQuorum::kNodes;
    has_redis_node = has_redis_node || announced(index).is_redis_or_valkey();
    if (!node.is_voter()) return;
    const insync::Record* theirs = uses_.records.record_of(node.id);
    are_synchronous = are_synchronous && theirs != nullptr && theirs->id.number > 0;
  });
  if (find_record_with_claim() != nullptr) {
    is_wanted_ = any_wants_nodes && !has_redis_node;
  } else {
    is_wanted_ =
        are_synchronous && (settings_.is_group() || find_nodes_without(ClusterQuorum::kNodes).empty());
    is_retired_ = all_want_primaries && topology_.voter_count() > 0;
  }
}

// A current acceptor that has not been heard since this node started keeps its place until it is suspected.
bool NodeQuorum::can_vote(NodeIndex index) const {
  const ShardRecords& records = uses_.records;
  const NodeId& id = topology_.node(index).id;
  if (announced(index).is_redis_or_valkey() || conditions_.is_unreachable(id)) return false;
  const auto& status = uses_.reports.peer(id).status;
  if (!status) return records.record()->has_acceptor(id);
  return status->yours.shard == records.record()->id.shard && !status->is_leaving &&
         !uses_.reports.is_stopping(id);
}

std::optional<std::vector<NodeId>> NodeQuorum::choose_acceptors() const {
  const HostNames hosts(topology_, health_);
  std::vector<insync::AcceptorCandidate> candidates;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (health_.at(index).forget_deadline) return;
    candidates.push_back({.id = node.id,
                          .host = hosts.of(index),
                          .is_reachable = index == kSelf || can_vote(index),
                          .is_primary = node.is_voter(),
                          .is_current = uses_.records.record()->has_acceptor(node.id),
                          .zone = hosts.zone_of(index),
                          .is_stopping = uses_.reports.is_stopping(node.id),
                          .is_only_suspected = node.is_suspected() && !conditions_.is_down(node.id)});
  });
  insync::Record next{.members = {uses_.records.me()},
                      .acceptors = insync::choose_node_acceptors(candidates)};
  if (!next.is_quorum([&](const NodeId& id) { return !conditions_.is_unreachable(id); })) return std::nullopt;
  return std::move(next.acceptors);
}

bool NodeQuorum::refuse(const Arrival& arrival) {
  if (arrival.packet.has_capabilities || find_record_with_claim() == nullptr) return false;
  if (!arrival.sender.is_none() && !health(arrival.sender).hearsay) return false;
  // Version 0.4.0 omits the capabilities from packets with a random ID, such as seed queries. Those add no
  // member, and an older release is still refused at its MEET or handshake.
  if (arrival.packet.marked && arrival.sender.is_none() && arrival.origin.link.is_inbound() &&
      arrival.packet.type != MessageType::kMeet)
    return false;
  refused_peer_ = fmt::format("{}:{}", arrival.origin.remote_ip, arrival.packet.port);
  refused_at_ = arrival.now.mono;
  return true;
}

std::string_view NodeQuorum::refused_peer(MonoTime now) const {
  return holds_claims_ && now - refused_at_ < kRefusalLifetime ? refused_peer_ : std::string_view{};
}

}  // namespace skein::member
