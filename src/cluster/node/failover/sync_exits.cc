#include "failover/sync_exits.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/cluster/node/rules/election.h>

namespace skein::member {

namespace {

constexpr std::string_view kStillLoading =
    "The only member of the in-sync set has restarted, and has not loaded its data within the node timeout";
constexpr std::string_view kAcceptorsLost =
    "The shard has no primary, and most of the nodes that vote on its in-sync set have been silent for the node timeout";
constexpr std::string_view kLeftAlone =
    "The rest of the in-sync set has not answered within the time that 'sync-replication auto' allows after a restart";

}  // namespace

void SyncExits::on_tick(Now now) {
  const insync::Record* record = uses_.policy.is_automatic() ? uses_.records.record() : nullptr;
  uses_.confirmations.set_requested(false);
  if (record == nullptr || std::exchange(seen_record_, record->id) != record->id) {
    blocked_since_.reset();
    lost_since_.reset();
  }
  if (record == nullptr) return;
  if (is_cluster_dissolving(now.mono)) return end_series("Most primaries have been reset", now);
  end_blocked_series(now);
  if (uses_.records.is_synchronous()) replace_lost_acceptors(now);
}

bool SyncExits::runs_redis(const NodeId& node) const {
  const NodeIndex index = topology_.find(node);
  return !index.is_none() && announced(index).is_redis_or_valkey();
}

// After a hard reset, another node answers at the address. After a soft one, the node neither knows this
// shard nor claims its slots. A node that has only restarted still claims them.
bool SyncExits::was_reset(const NodeId& node, MonoTime now) const {
  const NodeIndex index = topology_.find(node);
  if (index.is_none() || index == kSelf || runs_redis(node)) return false;
  const auto& status = uses_.reports.peer(node).status;
  return topology_.node(index).flags.has(NodeFlag::kNoAddress) ||
         (conditions_.is_running(node, now) && (!status || status->yours.shard == 0) &&
          links(index).claim.ranges().empty());
}

// Scripts take a cluster apart with FLUSHALL and CLUSTER RESET on one node after another. The last primaries
// could not remove their reset replicas, and so not commit that FLUSHALL. No successor can be elected either.
bool SyncExits::is_cluster_dissolving(MonoTime now) const {
  const ShardRecords& records = uses_.records;
  if (!records.leads() || !lease_.is_good(now) ||
      records.record()->is_quorum([&](const NodeId& id) { return !was_reset(id, now); }))
    return false;
  std::size_t voters = 0;
  topology_.for_each_node(
      [&](NodeIndex, const Node& node) { voters += node.is_voter() && was_reset(node.id, now); });
  return 2 * voters >= topology_.voter_count();
}

// FAIL stays on a primary for 2 T after its return. One that has restarted runs its own recovery.
bool SyncExits::has_stopped_serving(const insync::Member& member, MonoTime now) const {
  const NodeIndex index = topology_.find(member.node);
  if (index.is_none()) return true;
  if (index == kSelf || !topology_.node(index).has_failed()) return false;
  if (!conditions_.is_running(member.node, now)) return true;
  return !uses_.records.has_restarted(member) &&
         uses_.reports.peer(member.node).automatic.guarantee.state == insync::Guarantee::kNoPrimary;
}

// A primary that loads for long, or crashes in every load, answers pings and so is never marked FAIL.
bool SyncExits::is_sole_member_loading() const {
  const insync::Record& record = *uses_.records.record();
  const insync::Member& member = record.primary();
  if (record.members.size() > 1 || self().primary.is_none() ||
      topology_.find(member.node) != self().primary || !uses_.records.has_restarted(member))
    return false;
  const auto& status = uses_.reports.peer(member.node).status;
  return !status || !status->candidacy || status->candidacy->is_loading;
}

// Returns why the record keeps this node from serving for good, or an empty string. The failure of several
// members never does: a host with most primaries could mark them all FAIL while it is cut off.
std::string_view SyncExits::find_dead_end(MonoTime now) const {
  const insync::Record& record = *uses_.records.record();
  if (!self().is_voter()) {
    const bool has_failed = !self().primary.is_none() && topology_.node(self().primary).has_failed();
    if ((!has_failed && !is_sole_member_loading()) || data_.is_stopping ||
        check_eligibility(uses_.datasets.eligibility(now)) != StandVerdict::kStand)
      return {};
  }
  if (record.members.size() == 1 && has_stopped_serving(record.primary(), now))
    return "The only member of the in-sync set has failed";
  if (is_sole_member_loading()) return kStillLoading;
  // Rule A4. An asynchronous recovery lets a member return with newer data until a client writes.
  if (uses_.succession.is_left_alone()) return kLeftAlone;
  if (!record.is_quorum([&](const NodeId& id) { return !runs_redis(id); }))
    return "Most of the nodes that vote on the in-sync set now run Redis or Valkey";
  const auto is_redis = [&](const insync::Member& member) { return runs_redis(member.node); };
  const auto can_take_over = [&](const insync::Member& member) {
    return !is_redis(member) && !uses_.records.has_restarted(member) &&
           conditions_.is_running(member.node, now);
  };
  if (uses_.records.is_fenced() && std::ranges::any_of(record.members, is_redis) &&
      std::ranges::none_of(record.members, can_take_over))
    return "A member of the in-sync set now runs Redis or Valkey, and no other member can take over";
  // Only a serving primary updates the list of acceptors, so it can lose its quorum while the primaries keep
  // theirs. Rule A5 needs such a primary too.
  const auto is_running = [&](const NodeId& id) { return conditions_.is_running(id, now); };
  const NodeId& primary = record.primary().node;
  if (uses_.records.is_fenced() && self().is_voter() && (primary == self().id || !is_running(primary)) &&
      !record.is_quorum(is_running))
    return kAcceptorsLost;
  return {};
}

// Returns whether most voters have answered a ping that was sent after `since`, without a newer record.
bool SyncExits::has_majority_reported(MonoTime since) const {
  std::size_t voters = 0;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (!node.is_voter()) return;
    const PeerReports::Peer& peer = uses_.reports.peer(node.id);
    const bool agrees = announced(index).is_redis_or_valkey() ||
                        (peer.status && peer.reported_at > since && peer.status->yours == seen_record_);
    if (index == kSelf || (agrees && lease_.answered(index) > since)) ++voters;
  });
  return 2 * voters > topology_.voter_count();
}

void SyncExits::ping_voters(Now now) {
  each_other([&](NodeIndex index) {
    if (topology_.node(index).is_voter()) uses_.proposals.ping_if_due(index, now);
  });
}

// Rule A3. The election that follows has no forced votes, so the write lease stops the old primary.
void SyncExits::end_blocked_series(Now now) {
  const std::string_view cause = find_dead_end(now.mono);
  if (cause.empty()) return blocked_since_.reset();
  blocked_since_ = blocked_since_.value_or(now.mono);
  const bool waits = cause == kStillLoading || cause == kAcceptorsLost;
  const MonoTime due = *blocked_since_ + (waits ? settings_.node_timeout : milliseconds{0});
  if (now.mono < due) return;
  if (!has_majority_reported(due)) return ping_voters(now);
  if (cause == kLeftAlone) uses_.guard.skip_wait_for_silent_nodes();
  end_series(cause, now);
}

bool SyncExits::allows_force() const {
  return uses_.policy.is_automatic() && uses_.records.record()->members.size() == 1;
}

void SyncExits::end_series(std::string_view cause, Now now) {
  ++ended_series_;
  // The record's primary may have won its election, and failed before it announced that. Its higher epoch
  // would take the slots back on its return, so this owner must rule that out or be confirmed.
  if (uses_.records.record()->primary().node != self().id)
    uses_.write_lease.give_up_lease(self().config_epoch, now);
  uses_.records.begin_series(false);
  uses_.decisions.decide(
      EventLevel::kWarning, "kSyncEnded",
      fmt::format(
          "{}, so this node turns synchronous replication off, and the shard continues as an asynchronous one does. Acknowledged writes that its next primary lacks are lost. 'sync-replication yes' would wait instead",
          cause),
      now);
  // The voters refuse this shard's candidates until they have the record.
  each_other([&](NodeIndex index) {
    if (topology_.node(index).is_voter()) uses_.proposals.ping(index, now);
  });
}

// A node that was reset, or runs Redis, answers pings but votes neither on a record nor on a confirmation.
bool SyncExits::has_lost_acceptors() const {
  const ShardRecords& records = uses_.records;
  if (!records.leads() || !self().is_voter() || uses_.mf_state.is_yielding()) return false;
  const auto can_vote = [&](const NodeId& id) {
    const auto& status = uses_.reports.peer(id).status;
    return id == self().id ||
           (!conditions_.is_unreachable(id) && status && status->yours.shard == seen_record_.shard);
  };
  if (records.record()->is_quorum(can_vote)) return false;
  std::size_t voters = 0;
  topology_.for_each_node(
      [&](NodeIndex, const Node& node) { voters += node.is_voter() && can_vote(node.id); });
  return 2 * voters > topology_.voter_count();
}

// Rule A5. The lost acceptors may have chosen a successor. It needs the votes of most primaries, which refuse
// the confirmation if they know its record, and refuse its older epoch afterwards.
void SyncExits::replace_lost_acceptors(Now now) {
  if (!has_lost_acceptors()) return lost_since_.reset();
  lost_since_ = lost_since_.value_or(now.mono);
  const MonoTime due = *lost_since_ + settings_.node_timeout;
  if (now.mono < due) return;
  const MonoTime confirmed_at = uses_.confirmations.confirmed_at();
  const bool is_confirmed = confirmed_at >= due || !lease_.is_needed();
  if (!is_confirmed) return uses_.confirmations.set_requested(true);
  if (!has_majority_reported(confirmed_at) || !lease_.is_good(now.mono)) return ping_voters(now);
  uses_.records.begin_series(true);
  // A successor can still learn the new epoch and be elected by voters that lack the new record. This node
  // therefore acknowledges nothing until a majority has that record, and has reported no unknown election.
  uses_.write_lease.give_up_lease(self().config_epoch, now);
  uses_.decisions.decide(
      EventLevel::kNotice, "kSyncNewAcceptors",
      "Most of the nodes that voted on this shard's in-sync set are lost, so the present primaries replace them. No write is lost",
      now);
}

}  // namespace skein::member
