// Finds the nodes that may have a restarted primary's data, asks them about it, and describes their copies
// for Recovery.
#include <algorithm>
#include <limits>

#include "links/heartbeats.h"
#include "restart_guard.h"
#include "state/guard_state.h"

namespace skein::member {

namespace {

// The interval between the pings that ask replicas what data they have.
constexpr milliseconds kReportInterval{500};

// The ranks of unversioned data. A synced replica comes first, because a file's offset may count other
// writes.
constexpr int kTrustInOwner = 1;
constexpr int kTrustInNewerFile = 2;
constexpr int kTrustInSyncedReplica = 3;

}  // namespace

// A different shard ID is not enough, because the ID changes if a Redis node is promoted. Another owner of
// slots must have the same one.
bool RestartGuard::is_of_other_shard(NodeIndex index) const {
  const NodeId& shard = health_.at(index).last_shard;
  if (shard.is_none() || shard == shared_.own_shard_id()) return false;
  bool has_owner = false;
  topology_.for_each_node([&](NodeIndex other, const Node& node) {
    has_owner = has_owner || (node.is_voter() && health_.at(other).last_shard == shard);
  });
  return has_owner;
}

// Returns whether the node may be the primary that this node replaced just before restarting. That node has
// all the data, although nodes.conf does not list it as a replica yet. A node with epoch 0 is taken to be new
// unless it has failed or has this shard's ID, since one primary of a manually created cluster also has
// epoch 0. Other primaries without slots match too, but their heartbeats soon rule them out.
bool RestartGuard::may_be_predecessor(NodeIndex index) const {
  const Node& node = topology_.node(index);
  // If a primary announces no shard ID, its replicas adopt its node ID.
  const NodeId& shard = health_.at(index).last_shard;
  const bool is_of_this_shard = (shard.is_none() ? node.id : shard) == shared_.own_shard_id();
  const bool is_new = node.config_epoch == Epoch{} && !node.has_failed() && !is_of_this_shard;
  return index != kSelf && node.is_primary() && node.slot_count == 0 && !is_new &&
         node.config_epoch < self().config_epoch && !is_of_other_shard(index);
}

// Returns whether the node is, or may soon become, a replica of this node. That includes sub-replicas, the
// primary that this node replaced, and that primary's replicas.
bool RestartGuard::may_be_of_shard(NodeIndex index) const {
  if (index == kSelf) return false;
  if (uses_.guard_state.awaits_lent_replica(index)) return true;
  // The walk is bounded because stale heartbeats can make the replica-of relation cyclic.
  for (std::size_t steps = 0; steps < topology_.index_limit() && !index.is_none(); ++steps) {
    if (index == kSelf || may_be_predecessor(index)) return true;
    index = topology_.node(index).primary;
  }
  return false;
}

// Returns whether the node is, or replicates from, another primary with a valid slot claim.
bool RestartGuard::has_left(NodeIndex index) const {
  const Node& node = topology_.node(index);
  if (uses_.guard_state.awaits_lent_replica(index)) return false;
  const NodeIndex primary = node.is_primary() ? index : node.primary;
  if (!conditions_.was_heard(index) || primary.is_none() || primary == kSelf ||
      !conditions_.was_heard(primary))
    return false;
  // After an UPDATE, the last claim can be from when that node replicated this one.
  const auto& claimed = links(primary).claim.ranges();
  if (!topology_.node(primary).is_voter() && !claimed.empty() &&
      topology_.owner(claimed.front().first) == kSelf)
    return false;
  return topology_.node(primary).is_primary() && links(primary).claim_stamp != 0;
}

bool RestartGuard::can_report(NodeIndex index) const {
  return settings_.mark_packets && announced(index).is_skein();
}

void RestartGuard::ask_replicas(Now now) {
  for (const NodeIndex index : topology_.replicas_of(kSelf)) {
    if (!links(index).can_send()) continue;
    Peer& peer = peers_[topology_.node(index).id];
    const bool is_first_question = !peer.asked_since && uses_.guard_state.asks(index);
    if (!is_first_question && now.mono - peer.pinged_at < kReportInterval) continue;
    if (is_first_question) peer.asked_since = now.mono;
    peer.pinged_at = now.mono;
    uses_.heartbeats.ping(index, now);
  }
}

// Only an answer counts as a report. Other heartbeats may react to what this node sent before its restart.
void RestartGuard::on_answer(const Arrival& arrival) {
  const Packet& packet = arrival.packet;
  if (!recovery_ || !arrival.sender_is_settled || packet.replica_of != self().id) return;
  Peer& peer = peers_[packet.sender];
  peer.has_answered_empty = packet.offset == ReplOffset{};
  if (!packet.held_data) return;
  peer.held = packet.held_data;
  peer.position = packet.data_position;
  peer.link = arrival.origin.link;
  if (peer.position) uses_.versions.hear(peer.position->history);
}

std::optional<DataVersion> RestartGuard::ranked_version(const DataPosition& position,
                                                        ReplOffset last_write) const {
  const DataStamp ranked =
      uses_.recovery_log.points().ranked({position.history, position.offset, last_write});
  return uses_.versions.version_of(ranked.id, ranked.offset);
}

ShardCopy RestartGuard::own_copy() const {
  ShardCopy own{.node = self().id,
                .state = ShardCopy::State::kLoaded,
                .is_owner = true,
                .has_reported = true};
  if (!data_.is_whole && !data_.is_loading) return own;
  const auto& loaded = uses_.guard_state.position();
  if (!loaded && data_.is_loading && copies_from_.is_none()) {
    own.state = ShardCopy::State::kLoading;
    return own;
  }
  own.has_data = loaded.has_value();
  own.is_placed = data_.is_placed_file;
  const DataPosition position = loaded.value_or(DataPosition{data_.stamp.id, data_.stamp.offset});
  own.version = ranked_version(position, position.offset);
  if (own.version) own.last_write = own.version->offset;
  own.fallback.trust = kTrustInOwner;
  return own;
}

ShardCopy RestartGuard::copy_of(NodeIndex index, const Peer& peer, const ShardCopy& own, MonoTime now) const {
  using State = ShardCopy::State;
  const Node& node = topology_.node(index);
  const NodeHealth& heard = health_.at(index);
  // One ignored offer can be a lost packet, which is no reason to settle for older data.
  ShardCopy copy{.node = node.id,
                 .is_failed = node.has_failed(),
                 .can_be_elected = !node.flags.has(NodeFlag::kNoFailover),
                 .failed_handovers = peer.refusals / 2};
  // A node counts as silent until it replicates from this one, because only then does it report. An earlier
  // report still shows whether it is worth waiting for.
  const bool follows = node.primary == kSelf;
  // A replaced primary that answers is about to follow, but may still be saving its new role.
  const MonoTime outranked_at = links(index).outranked_at;
  if (!follows && outranked_at != MonoTime{} && now - outranked_at <= settings_.node_timeout)
    copy.state = State::kUnreported;
  if (!conditions_.was_heard(index) || (!follows && !peer.held)) return copy;

  if (peer.held) {
    const HeldData& held = *peer.held;
    copy.state = held.is_loading ? State::kLoading : State::kLoaded;
    if (peer.link != links(index).out && peer.link != links(index).in) copy.state = State::kUnreported;
    copy.has_reported = !held.is_loading;
    copy.has_data = held.is_whole && held.keys > 0;
    copy.is_synced = held.is_current;
    copy.is_flawed = is_flaw(conditions_.obstacle_of(index));
    // The replica may have begun to count later than this node.
    const bool has_waited = held.is_overdue || now - begun_at_ > settings_.node_timeout;
    const auto& dataset = announced(index).dataset;
    copy.is_overdue = has_waited && held.is_current && (!dataset || dataset->is_candidate);
    copy.is_placed = held.is_placed;
    if (peer.position && (held.is_whole || copy.state == State::kLoading)) {
      copy.last_write = held.last_write.value_or(peer.position->offset);
      copy.version = ranked_version(*peer.position, copy.last_write);
    }
    const bool has_own_data =
        data_.uses_granted_id && peer.position && peer.position->history == data_.stamp.id;
    const bool is_ahead = copy.version && own.version ? has_newer_data(copy.rank(), own.rank())
                                                      : held.is_ahead && !has_own_data;
    if (is_ahead || !own.has_data)
      copy.fallback = {held.is_current ? kTrustInSyncedReplica : kTrustInNewerFile, heard.offset, held.keys};
  } else {
    // Redis and Valkey never report. The offset in their heartbeats shows only whether they have any data,
    // and not even that once this node has sent them pings. They also refuse to sync their primary.
    copy.has_data = !own.has_data && heard.offset != ReplOffset{} && !data_.uses_granted_id;
    copy.has_reported =
        !can_report(index) || (!own.has_data && heard.offset == ReplOffset{} && peer.has_answered_empty);
    copy.state = copy.has_reported ? State::kLoaded : State::kUnreported;
    copy.fallback = {kTrustInSyncedReplica, heard.offset};
    if (!copy.can_be_elected) copy.failed_handovers = std::numeric_limits<int>::max();
  }
  if (!follows || conditions_.is_silent(index, settings_.node_timeout, now)) copy.state = State::kSilent;
  return copy;
}

std::vector<ShardCopy> RestartGuard::collect_copies(MonoTime now) {
  for (const NodeIndex index : topology_.replicas_of(kSelf)) peers_.try_emplace(topology_.node(index).id);
  std::erase_if(peers_, [&](const auto& entry) { return topology_.find(entry.first).is_none(); });
  const ShardCopy own = own_copy();
  std::vector<ShardCopy> copies{own};
  for (auto& [id, peer] : peers_) {
    const NodeIndex index = topology_.find(id);
    if (!links(index).can_send() || !uses_.guard_state.asks(index)) peer.asked_since.reset();
    if (!has_left(index)) copies.push_back(copy_of(index, peer, own, now));
  }
  return copies;
}

}  // namespace skein::member
