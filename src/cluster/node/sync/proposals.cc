#include "proposals.h"

#include <algorithm>
#include <tuple>

#include <skein/base/assert.h>
#include <skein/cluster/gossip/hosts.h>
#include <skein/cluster/node/shard_record/acceptors.h>

namespace skein::member {

namespace {

// Slightly less than a tick, so that a peer that answers can be pinged at every tick.
constexpr milliseconds kMinPingInterval{90};
// A silent peer is pinged less often, so that pings do not pile up for a stopped process.
constexpr milliseconds kSilentPingInterval{2000};
// The random delay after a preempted proposal grows by up to this much per failure, so that competing
// proposers stop preempting each other even on slow disks.
constexpr std::uint64_t kRetryJitterMs = 200;
constexpr std::uint64_t kMaxRetrySteps = 20;

}  // namespace

void Proposals::propose(insync::Record next, bool is_forced, Now now) {
  ShardRecords& records = uses_.records;
  // Rule 12: the votes are counted for the record whose acceptors are asked.
  SKEIN_ASSERT(!proposer_ && base_ == records.record()->id);
  highest_round_ = std::max(highest_round_, records.own_vote().promised.round);
  // A proposal that removes a member never skips the Paxos prepare phase, which proves that this node can
  // receive packets. A primary that can only send could otherwise remove the replica that has to replace it.
  const bool keeps_members =
      std::ranges::all_of(records.record()->members,
                          [&](const insync::Member& member) { return next.has(member); });
  // Round 0 is reserved for the first attempt of the shard's primary. That attempt needs no prepare phase,
  // because nothing can have been accepted in a lower ballot.
  const bool skips_prepare = records.leads() && keeps_members && !since_ && highest_round_ == 0;
  const insync::Ballot ballot{skips_prepare ? 0 : ++highest_round_, records.me().incarnation};
  since_ = since_.value_or(now.mono);
  is_forced_ = is_forced;
  wanted_ = std::move(next);
  wanted_.id = records.record()->id;
  ++wanted_.id.number;
  proposer_.emplace(ballot, [base = *records.record()](const std::set<NodeId>& agreed) {
    return base.is_quorum([&](const NodeId& id) { return agreed.contains(id); });
  });
  if (skips_prepare) proposer_->propose(wanted_);
  send_request(now);
}

void Proposals::confirm(insync::Record next, Now now) {
  is_prepared_ = false;
  since_ = now.mono;
  next.id = wanted_.id;
  proposer_->propose(next);
  send_request(now);
}

void Proposals::withdraw() {
  is_prepared_ = false;
  proposer_.reset();
  uses_.reports.own().request = std::nullopt;
}

void Proposals::send_request(Now now) {
  uses_.reports.own().request =
      insync::Request{proposer_->ballot(), proposer_->value(), is_forced_,
                      is_preparing() && !uses_.records.leads() ? wanted_.claim : std::nullopt};
  for (const NodeId& acceptor : uses_.records.record()->acceptors) ping(topology_.find(acceptor), now);
  uses_.record_votes.vote_on_own_request();
}

void Proposals::update(Now now) {
  for (const NodeId& proposer : uses_.record_votes.take_answerable()) ping(topology_.find(proposer), now);
  const auto current_id = [&] {
    const insync::Record* newest = uses_.records.newest();
    return newest == nullptr ? insync::RecordId{} : newest->id;
  };
  if (proposer_ && proposer_->ballot().proposer != uses_.records.me().incarnation) withdraw();
  const bool was_proposing = proposer_.has_value();
  if (was_proposing && current_id() == base_) count_votes(now);
  if (current_id() == base_) return;
  base_ = current_id();
  const bool uses_nodes = uses_.records.mode() == FailoverMode::kRecord;
  has_switched_ = std::exchange(used_nodes_, uses_nodes) != uses_nodes;
  withdraw();
  since_.reset();
  highest_round_ = failures_ = 0;
  retry_at_ = {};
  if (!was_proposing && !uses_.records.leads()) return;
  each_other([&](NodeIndex index) {
    if (needs_record(index)) ping(index, now);
  });
}

void Proposals::count_votes(Now now) {
  ShardRecords& records = uses_.records;
  uses_.record_votes.vote_on_own_request();
  for (const NodeId& acceptor : records.record()->acceptors) {
    const PeerReports::Peer& peer = std::as_const(uses_.reports).peer(acceptor);
    const insync::Vote* vote =
        peer.vote && peer.status && peer.status->yours == base_ ? &*peer.vote : nullptr;
    if (acceptor == self().id && uses_.record_votes.is_vote_saved(acceptor)) vote = &records.own_vote();
    if (vote == nullptr) continue;
    highest_round_ = std::max(highest_round_, vote->promised.round);
    switch (proposer_->on_vote(acceptor, *vote)) {
      case paxos::Step::kWait: break;
      case paxos::Step::kPrepared:
        is_prepared_ = records.leads();
        if (is_prepared_) break;
        proposer_->propose(wanted_);
        return send_request(now);
      case paxos::Step::kChosen: return records.learn(*proposer_->value());
      case paxos::Step::kPreempted:
        failures_ = std::min(failures_ + 1, kMaxRetrySteps);
        retry_at_ =
            now.mono + milliseconds{static_cast<std::int64_t>(random_.below(failures_ * kRetryJitterMs))};
        return withdraw();
    }
  }
}

// Returns whether the node lacks this shard's newest record and should be sent it immediately. Replicas of
// other shards do not act on the record, so regular heartbeats are enough for them.
bool Proposals::needs_record(NodeIndex index) const {
  const Node& node = topology_.node(index);
  const ShardRecords& records = uses_.records;
  if (records.knows_record(node.id) || announced(index).is_redis_or_valkey()) return false;
  // While the list is short, any node may become an acceptor, but only once it has reported this shard.
  const bool seeks_acceptors =
      records.mode() == FailoverMode::kRecord && records.newest()->acceptors.size() < insync::kMaxAcceptors;
  if ((has_switched_ || seeks_acceptors) && records.leads()) return true;
  if (records.mode() == FailoverMode::kRecord && records.newest()->has_acceptor(node.id)) return true;
  return node.is_voter() || node.primary == kSelf || records.is_in_shard(node.id) ||
         records.newest()->find(node.id) != nullptr;
}

bool Proposals::needs_ping(NodeIndex index) const {
  const ShardRecords& records = uses_.records;
  const NodeId& id = topology_.node(index).id;
  const PeerReports::Peer& peer = uses_.reports.peer(id);
  if (index == self().primary && records.is_synchronous() && !records.is_in_shard(id)) return true;
  if (proposer_ && records.record()->has_acceptor(id) && !proposer_->has_answered(id)) return true;
  if (announced(index).is_redis_or_valkey()) return false;
  if (peer.told_health != uses_.reports.health_for(peer)) return true;
  if (peer.told_automatic != uses_.policy.report_for(index) || uses_.policy.needs_measurement(index))
    return true;
  return !peer.status || peer.told_mode != settings_.sync_replication ||
         peer.told_quorum != settings_.quorum || needs_record(index);
}

void Proposals::on_tick(Now now) {
  if (!settings_.mark_packets) return;
  for (const NodeIndex acceptor : uses_.quorum.choose_pings()) ping_if_due(acceptor, now);
  // A stopping node waits for the next records of these shards, which come with the answers.
  if (data_.is_stopping) {
    for (const NodeId& dependent : uses_.vote_release.find_dependents())
      ping_if_due(topology_.find(dependent), now);
  }
  each_other([&](NodeIndex index) {
    if (needs_ping(index)) ping_if_due(index, now);
  });
}

void Proposals::ping_shard(Now now) {
  each_other([&](NodeIndex index) {
    if (uses_.records.is_in_shard(topology_.node(index).id)) ping_if_due(index, now);
  });
}

void Proposals::ping_if_due(NodeIndex index, Now now) {
  const MonoTime last = uses_.reports.peer(topology_.node(index).id).pinged_at;
  const bool has_answered = health(index).pong_received >= last;
  if (!outbox_.has_barrier() && now.mono - last >= (has_answered ? kMinPingInterval : kSilentPingInterval))
    ping(index, now);
}

void Proposals::ping(NodeIndex index, Now now) {
  if (index.is_none() || index == kSelf || !links(index).can_send() || topology_.node(index).in_handshake())
    return;
  uses_.reports.peer(topology_.node(index).id).pinged_at = now.mono;
  uses_.heartbeats.send_gossip(MessageType::kPing, index, {}, now);
}

// The Paxos acceptors are the cluster's primaries, so a shard record can change whenever the cluster could
// hold an election. If this node is the only in-sync member, it is also the only acceptor, because no other
// node may replace it without its consent.
std::optional<std::vector<NodeId>> Proposals::choose_acceptors(std::size_t members) const {
  const ShardRecords& records = uses_.records;
  insync::Record next{.members = {records.me()}, .acceptors = {self().id}};
  if (members == 1) return next.acceptors;

  std::vector<NodeIndex> candidates{kSelf};
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (!node.is_voter() || !records.is_supported(node.id)) return;
    // Prefer the primary that the other shard's record names, because during a failover the record changes
    // before the slots move. If that node is unreachable, the record may be outdated, so use the owner of the
    // slots.
    const insync::Record* record = records.record_of(node.id);
    const NodeIndex primary = record == nullptr || conditions_.is_unreachable(record->primary().node)
                                  ? index
                                  : topology_.find(record->primary().node);
    if (record != records.record() && std::ranges::count(candidates, primary) == 0)
      candidates.push_back(primary);
  });
  const HostNames hosts(topology_, health_);
  std::vector<insync::AcceptorCandidate> described;
  for (const NodeIndex index : candidates) {
    const NodeId& id = topology_.node(index).id;
    described.push_back({.id = id,
                         .host = hosts.of(index),
                         .is_reachable = !conditions_.is_unreachable(id),
                         .is_current = records.record()->has_acceptor(id),
                         .zone = hosts.zone_of(index)});
  }
  next.acceptors = insync::spread_acceptors(described, std::min(described.size(), insync::kMaxAcceptors));
  if (!next.is_quorum([&](const NodeId& id) { return !conditions_.is_unreachable(id); })) return std::nullopt;
  return next.acceptors;
}

}  // namespace skein::member
