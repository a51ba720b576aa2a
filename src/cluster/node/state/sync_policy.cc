#include "state/sync_policy.h"

#include <algorithm>
#include <utility>

namespace skein::member {

namespace {

constexpr milliseconds kNearRoundTrip{10};
// A replica is far once it has answered this many pings, and none in time. They are a tick apart, so that a
// short stall of either node does not decide.
constexpr int kSlowAnswersUntilFar = 20;
// A far replica is still measured, because it may only have been overloaded.
constexpr std::uint64_t kTicksPerFarPing = 10;

}  // namespace

const PeerReports::Peer& SyncPolicy::peer(NodeIndex index) const {
  return std::as_const(uses_.reports).peer(topology_.node(index).id);
}

// Primaries are measured too, because a failover may make one a replica while its network is congested.
void SyncPolicy::on_answer(const Arrival& arrival) {
  if (!uses_.records.is_in_use() || !arrival.sender_is_settled) return;
  const Node& node = topology_.node(arrival.sender);
  PeerReports::Peer& sender = uses_.reports.peer(node.id);
  if (sender.distance.ip != node.address.ip) sender.distance = {.ip = node.address.ip};
  // The write lease credits a new voter with an answer that it has not given, so only later pings count.
  std::optional<MonoTime>& voter_since = sender.distance.voter_since;
  voter_since = node.is_voter() ? std::optional(voter_since.value_or(arrival.now.mono)) : std::nullopt;
  if (voter_since >= lease_.answered(arrival.sender)) return;
  if (arrival.now.mono - lease_.answered(arrival.sender) <= kNearRoundTrip) {
    sender.distance.is_near = true;
  } else if (sender.automatic.is_streaming) {  // A replica that is loading answers late.
    sender.distance.slow_answers = std::min(sender.distance.slow_answers + 1, kSlowAnswersUntilFar);
  }
}

bool SyncPolicy::is_near(NodeIndex index) const {
  const auto& distance = peer(index).distance;
  return distance.is_near && distance.ip == topology_.node(index).address.ip;
}

bool SyncPolicy::is_far(NodeIndex index) const {
  if (index == kSelf) return !self().primary.is_none() && peer(self().primary).automatic.finds_far;
  const auto& distance = peer(index).distance;
  return topology_.node(index).primary == kSelf && !distance.is_near &&
         distance.slow_answers == kSlowAnswersUntilFar && distance.ip == topology_.node(index).address.ip;
}

bool SyncPolicy::needs_measurement(NodeIndex index) const {
  if (!is_automatic_ || topology_.node(index).primary != kSelf) return false;
  if (is_near(index)) return preparation_ && is_awaited(index);
  const insync::AutoReport& report = peer(index).automatic;
  return report.is_auto && report.is_streaming && (!is_far(index) || shared_.ticks % kTicksPerFarPing == 0);
}

void SyncPolicy::update() {
  is_automatic_ = decide_automatic();
  objection_ = is_automatic_ && self().is_primary() ? find_objection() : std::nullopt;
  update_preparation();
}

// A node with `no` follows the rules too if another node of its shard has `auto`, because the shard can fail
// while it is turning off.
bool SyncPolicy::decide_automatic() const {
  const ShardRecords& records = uses_.records;
  if (settings_.requires_sync() || records.mode() == FailoverMode::kRecord || uses_.quorum.is_wanted() ||
      uses_.quorum.is_used_by_a_shard())
    return false;
  const NodeIndex primary = self().primary.is_none() ? kSelf : self().primary;
  bool has_auto = settings_.sync_replication == SyncMode::kAuto;
  bool has_yes = false;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    const bool is_listed = records.is_synchronous() && records.record()->find(node.id) != nullptr;
    if (index == kSelf || (index != primary && node.primary != primary && !is_listed)) return;
    const PeerReports::Peer& other = peer(index);
    has_auto = has_auto || other.automatic.is_auto;
    has_yes = has_yes || (other.status && other.status->is_enabled);
  });
  return has_auto && !has_yes;
}

std::optional<insync::Guarantee> SyncPolicy::find_unsuitability(NodeIndex replica) const {
  using enum insync::Guarantee;
  if (!is_automatic_) return std::nullopt;
  const bool is_self = replica == kSelf;
  if (!is_self && announced(replica).is_redis_or_valkey()) return kRedisNode;
  const PeerReports::Peer& other = peer(replica);
  if (!is_self && !other.status) return std::nullopt;
  if (is_self ? settings_.sync_replication != SyncMode::kAuto : !other.automatic.is_auto)
    return kAsynchronousReplica;
  if (is_self ? data_.may_diverge : other.automatic.may_diverge) return kWritableReplica;
  if (is_far(replica)) return kFarReplica;
  return std::nullopt;
}

bool SyncPolicy::may_join(NodeIndex replica) const {
  return !is_automatic_ || (peer(replica).status && is_near(replica) && !find_unsuitability(replica));
}

// An unsuitable replica can be promoted only while its shard is asynchronous. One that may not be elected
// therefore objects too during its manual failover.
std::optional<insync::GuaranteeStatus> SyncPolicy::find_objection() const {
  std::optional<insync::GuaranteeStatus> found;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (index == kSelf || node.has_failed()) return;
    if (node.is_voter()) {
      if (!found && announced(index).is_redis_or_valkey()) found = {insync::Guarantee::kRedisNode, node.id};
    } else if (node.primary == kSelf &&
               (!node.flags.has(NodeFlag::kNoFailover) || uses_.mf_state.yields_to(index))) {
      if (const auto reason = find_unsuitability(index)) found = {*reason, node.id};
    }
  });
  return found;
}

NodeIndex SyncPolicy::find_unanswered_node() const {
  NodeIndex found = kNoNode;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    const bool is_replica = node.primary == kSelf;
    if (!found.is_none() || index == kSelf || node.has_failed() || (!is_replica && !node.is_voter())) return;
    if (is_replica && find_unsuitability(index)) return;
    if (!peer(index).status || (is_replica && peer(index).automatic.is_streaming && !is_near(index)))
      found = index;
  });
  return found;
}

bool SyncPolicy::is_ready_to_join(NodeIndex replica) const {
  return peer(replica).automatic.is_streaming && may_join(replica) &&
         !conditions_.is_unreachable(topology_.node(replica).id);
}

// Turning on changes the replication ID and ends the replication links. That would restart a full sync, and a
// lagging replica would need one for the bytes in its socket. The server therefore first keeps the stream,
// until the replicas have reached the part that it keeps.
void SyncPolicy::update_preparation() {
  const bool is_due = is_automatic_ && settings_.sync_replication == SyncMode::kAuto && self().is_primary() &&
                      !uses_.records.is_synchronous() && !objection_ && data_.replicas_syncing == 0 &&
                      std::ranges::any_of(topology_.replicas_of(kSelf),
                                          [&](NodeIndex index) { return is_ready_to_join(index); }) &&
                      find_unanswered_node().is_none();
  if (!is_due) return preparation_.reset();
  if (!preparation_) preparation_ = Preparation{.first_tick = shared_.ticks};
  // The server reports its offset at each tick.
  if (!preparation_->kept_from && shared_.ticks > preparation_->first_tick)
    preparation_->kept_from = data_.offset;
}

bool SyncPolicy::is_awaited(NodeIndex replica) const {
  return is_ready_to_join(replica) && preparation_->kept_from > health_.at(replica).offset;
}

bool SyncPolicy::may_start() const {
  return preparation_ && preparation_->kept_from &&
         std::ranges::none_of(topology_.replicas_of(kSelf),
                              [&](NodeIndex index) { return is_awaited(index); });
}

bool SyncPolicy::is_turning_off() const {
  const ShardRecords& records = uses_.records;
  if (!objection_ || records.newest() == nullptr) return false;
  std::size_t aware = 0;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (node.is_voter() && (index == kSelf || !peer(index).status || records.knows_record(node.id))) ++aware;
  });
  return records.is_synchronous() || 2 * aware <= topology_.voter_count();
}

insync::AutoReport SyncPolicy::report_for(NodeIndex to) const {
  const PeerReports::Own& own = uses_.reports.own();
  insync::AutoReport report{.is_auto = settings_.sync_replication == SyncMode::kAuto,
                            .may_diverge = data_.may_diverge,
                            .guarantee = own.guarantee};
  if (to.is_none()) return report;
  report.is_streaming = to == self().primary && data_.primary_link_up && data_.is_whole &&
                        data_.primary_silence != milliseconds::max();
  report.finds_far = is_far(to);
  if (own.candidacy && uses_.records.is_in_shard(topology_.node(to).id)) {
    report.is_placed = own.is_placed;
    report.is_empty = own.is_empty;
  }
  return report;
}

}  // namespace skein::member
