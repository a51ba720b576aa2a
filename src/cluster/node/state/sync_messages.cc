#include "state/sync_messages.h"

#include <utility>

#include <skein/cluster/node/rules/epochs.h>

namespace skein::member {

std::string SyncMessages::message_for(NodeIndex to, MonoTime now) {
  const ShardRecords& records = uses_.records;
  if (!records.is_in_use()) return {};
  const insync::Record* own = records.newest();
  const bool leaves = uses_.mf_state.is_handing_over() || !uses_.mf_state.successor().is_none();
  insync::Message message{{records.me().incarnation, settings_.requires_sync(), leaves}};
  if (own != nullptr) message.status.own = own->id;
  message.health = uses_.reports.health_for({});
  message.automatic = uses_.policy.report_for(to);
  if (to.is_none()) return encode(message);

  const NodeId& id = topology_.node(to).id;
  const PeerReports::Own& report = uses_.reports.own();
  PeerReports::Peer& receiver = uses_.reports.peer(id);
  message.lease = receiver.lease_to_send;
  message.health = receiver.told_health = uses_.reports.health_for(receiver);
  receiver.told_automatic = message.automatic;
  receiver.told_mode = settings_.sync_replication;
  receiver.told_quorum = settings_.quorum;
  receiver.asked_at = receiver.asked_at.value_or(now);
  if (own != nullptr) {
    if (!uses_.reports.has_record(id, own->id)) message.own_record = *own;
    if (own->has_acceptor(id)) message.request = report.request;
  }
  if (const insync::Record* missed = find_missed_record(to)) {
    message.status.yours = missed->id;
    message.your_record = *missed;
  } else if (const insync::ShardState* theirs = records.find(records.shard_of(id))) {
    message.status.yours = theirs->record.id;
    if (theirs->vote.promised != insync::Ballot{} && uses_.record_votes.is_vote_saved(id))
      message.vote = theirs->vote;
    if (&theirs->record != own) {
      if (!uses_.reports.has_record(id, theirs->record.id)) message.your_record = theirs->record;
    } else if (report.candidacy && may_send_candidacy()) {
      message.status.candidacy = report.candidacy;
      message.version = report.version;
      message.seal = uses_.seal.loaded();
    }
  }
  return encode(message);
}

// A recovery treats a report as final, but a full sync from the restarted primary's earlier process can still
// be completed. After the first report, this node's sync requests go to the new process, which refuses them.
// They must not interrupt the reports, because that would restart the recovery's waits.
bool SyncMessages::may_send_candidacy() {
  const ShardRecords& records = uses_.records;
  if (!records.is_synchronous() || !records.has_restarted(records.record()->primary())) return true;
  if (!self().is_replica() || records.is_member() || !data_.awaits_full_sync || data_.is_loading)
    reported_for_ = records.record()->id;
  return reported_for_ == records.record()->id;
}

// A primary can die when it has sent its first record to this node, but not to its replica. This node then
// refuses to vote for the replica, which must learn of the record to end it (rule A3).
const insync::Record* SyncMessages::find_missed_record(NodeIndex replica) const {
  const Node& node = topology_.node(replica);
  if (node.primary.is_none() || !topology_.node(node.primary).has_failed() || settings_.requires_sync())
    return nullptr;
  const NodeId& primary = topology_.node(node.primary).id;
  const insync::Record* record = uses_.records.record_of(primary);
  const auto& status = std::as_const(uses_.reports).peer(primary).status;
  const bool is_missed = record != nullptr && record->members.size() == 1 && !record->claim &&
                         uses_.records.shard_of(node.id) != record->id.shard;
  return is_missed && !(status && status->is_enabled) ? record : nullptr;
}

void SyncMessages::on_ping_without_message(NodeIndex to) {
  if (uses_.records.is_in_use()) uses_.reports.peer(topology_.node(to).id).asked_at.reset();
}

void SyncMessages::on_heartbeat(const Arrival& arrival) {
  conflicting_owner_ = kNoNode;
  if (arrival.packet.sync.empty() || !arrival.sender_is_settled || !settings_.mark_packets) return;
  auto message = insync::parse_message(arrival.packet.sync);
  if (!message || highest_claim_epoch(*message) > Epoch{voter_.current_epoch.value + kMaxEpochLead}) return;
  if (!uses_.records.is_in_use()) uses_.records.renew_incarnation();
  const NodeId& id = arrival.packet.sender;
  const insync::PeerStatus& status = message->status;
  // Ignore a delayed message from before the sender joined its current shard. Had the sender left that shard
  // since, it would report a different incarnation than the shard's record lists.
  if (const insync::Record* known = uses_.records.record_of(id);
      known != nullptr && known->id.shard != status.own.shard && known->has({id, status.incarnation}))
    return;

  if (message->your_record) uses_.records.learn(*message->your_record);
  if (message->own_record) uses_.records.learn(*message->own_record);
  if (status.own.shard == 0 || uses_.records.find(status.own.shard) != nullptr)
    uses_.records.learn_shard(arrival, status.own.shard);
  uses_.reports.store(id, *message, arrival.now.mono);
  uses_.records.detect_restart({id, status.incarnation});
  if (message->request) conflicting_owner_ = uses_.record_votes.on_request(id, status.own, *message->request);
}

// Discards the report of a peer that has returned as Redis or Valkey, or that has been reset and no longer
// uses synchronous replication. Any other peer includes the extension in its answer to a ping that carried
// it.
void SyncMessages::on_answer(const Arrival& arrival) {
  if (!uses_.records.is_in_use() || !arrival.sender_is_settled || !arrival.packet.sync.empty()) return;
  PeerReports::Peer& sender = uses_.reports.peer(arrival.packet.sender);
  if (arrival.packet.marked && (!sender.asked_at || lease_.answered(arrival.sender) < *sender.asked_at))
    return;
  sender.status.reset();
  sender.health = {};
  sender.automatic = {};
  uses_.records.learn_shard(arrival, 0);
}

}  // namespace skein::member
