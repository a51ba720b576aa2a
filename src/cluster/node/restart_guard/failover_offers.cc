// A primary that has lost data offers its role to the replica that Recovery has chosen, or syncs from that
// replica if it cannot be promoted.
//
// The offer is a manual failover (rules/takeover.h) without the catch-up step: the replica requests votes
// that are granted although the primary is up. The primary makes an offer only while it holds its write
// lease, which proves that it has not been replaced.
#include <fmt/format.h>

#include <algorithm>

#include <skein/cluster/node/types/names.h>

#include "restart_guard.h"
#include "state/decisions.h"
#include "state/guard_state.h"
#include "state/manual_failover_state.h"

namespace skein::member {

namespace {

// If a replica has not described its data within this time, it is assumed to run Redis or Valkey. To
// promote such a replica, this node sends it CLUSTER FAILOVER over a client connection.
constexpr milliseconds kReportTimeout{2000};
// The pause between failover offers is long enough for the replica to recognize the next offer as a new one
// (rules/takeover.cc). The jitter keeps the offers of several primaries from colliding repeatedly.
constexpr milliseconds kOfferPause{1200};
constexpr std::uint64_t kOfferJitterMs = 1500;
// Each failover offer that a replica ignores lengthens the pause by kOfferPause, up to 30 s. A replica that
// will not start an election usually needs an operator's attention.
constexpr int kMaxOfferPauses = 25;

}  // namespace

// Schedules the next failover offer after one has failed. If the replica requested votes and lost, that does
// not count as a refusal, because it may win next time.
void RestartGuard::note_refusal(Now now) {
  if (offered_to_.is_none()) return;
  Peer& peer = peers_[offered_to_];
  if (!uses_.mf_state.has_asked_for_votes()) ++peer.refusals;
  offered_to_ = {};
  next_offer_ = now.mono + kOfferPause * std::min(1 + peer.refusals, kMaxOfferPauses) +
                milliseconds{static_cast<std::int64_t>(random_.below(kOfferJitterMs))};
}

bool RestartGuard::may_yield_to(NodeIndex replica) const {
  return !uses_.guard_state.refuses_clients() || topology_.node(replica).id == offered_to_;
}

NodeIndex RestartGuard::copies_from() const {
  return copies_from_.is_none() ? kNoNode : topology_.find(copies_from_);
}

// Ends recovery when the sync is complete. Abandons the sync if its source is gone or does not send anything,
// so that another replica can supply the data or take over.
void RestartGuard::update_restore(Copies copies, Now now) {
  // After a partial resynchronization, the link is up before the missing writes have arrived.
  const std::optional<DataPosition>& goal = peers_[copies_from_].position;
  const bool is_behind = goal && goal->history == data_.stamp.id && data_.stamp.offset < goal->offset;
  // The server reports a finite `primary_silence` only while this node is replicating.
  if (data_.primary_link_up && data_.is_whole && data_.primary_silence != milliseconds::max() && !is_behind) {
    uses_.decisions.decide(EventLevel::kNotice, "kCopied",
                           "This node has restored its lost data from a replica and starts serving its slots",
                           now);
    return end(now);
  }
  if (data_.awaits_full_sync || data_.is_loading) copy_progressed_at_ = now.mono;
  const bool is_stuck = now.mono - copy_progressed_at_ >= Recovery::long_wait(settings_.node_timeout);
  const auto source = std::ranges::find(copies, copies_from_, &ShardCopy::node);
  const bool is_gone = source == copies.end() || source->state == ShardCopy::State::kSilent ||
                       (!source->has_data && !source->version);
  if (!is_stuck && !is_gone) return;
  if (is_stuck) ++peers_[copies_from_].refusals;
  copies_from_ = {};
  next_offer_ = now.mono + kOfferPause;
}

void RestartGuard::offer_failover(const NodeId& winner, Now now) {
  const NodeIndex index = topology_.find(winner);
  if (now.mono < next_offer_ || !lease_.is_good(now.mono) || !links(index).can_send()) return;
  // A replica that has reported can come back as Redis.
  const bool reported = peers_[winner].held.has_value() && !announced(index).is_redis_or_valkey();
  if (!reported && now.mono - rejoined_at_ < kReportTimeout) return;
  const Node& node = topology_.node(index);
  if (node.flags.has(NodeFlag::kNoFailover)) {
    // Redis and Valkey replicas do not report, and refuse a sync while the link to their primary is
    // down.
    if (!reported || data_.is_loading) return;
    copies_from_ = winner;
    copy_progressed_at_ = now.mono;
    return uses_.decisions.decide(
        EventLevel::kNotice, "kCopy",
        fmt::format(
            "Restoring this node's lost data from replica {}, which cannot take over because cluster-replica-no-failover is set",
            name_node(node)),
        now);
  }
  uses_.decisions.decide(EventLevel::kNotice, "kOfferPlace",
                         fmt::format("Asking replica {} to take over, because this node has lost data",
                                     name_node(node)),
                         now);
  offered_to_ = winner;
  const DataPosition position = peers_[winner].position.value_or(DataPosition{});
  uses_.mf_state.offer_failover(index, {position.history, position.offset, position.offset}, now);
  if (reported) return;
  const std::uint16_t port = node.address.port_for(settings_.replication_port_kind());
  outbox_.push(AskToTakeOver{node.id, node.address.ip, port});
}

}  // namespace skein::member
