// Connects a DataNode's ReplicationNode to the network, the ClusterNode and the checks, as the server's
// replication and cluster adapters do.
#include <fmt/format.h>

#include <algorithm>

#include "data_node.h"
#include "host.h"
#include "rules/data_witness.h"
#include "rules/last_copy_rule.h"
#include "rules/write_rules.h"

namespace skein::sim {

namespace {

constexpr seconds kMinReplicasMaxLag{10};

LinkId link_of(ConnectionNumber connection) {
  return connection % 2 == 0 ? LinkId::outbound(connection / 2) : LinkId::inbound(connection / 2);
}

}  // namespace

DataStatus DataNode::facts() const {
  DataStatus facts;
  facts.primary_link_up = is_in_sync();
  if (!replication_) return facts;
  const MonoTime time = now();
  facts.is_replicating = is_replica();
  facts.is_stopping = host_.is_shutting_down();
  facts.uses_granted_id = replication_->dataset().ids().uses_granted_id();
  facts.has_client_writes = replication_->log().has_client_writes();
  if (facts.is_replicating) {
    facts.primary_silence = replication_->primary_silence();
    facts.awaits_full_sync = replication_->link().is_awaiting_data(time);
  } else {
    facts.replicas_in_sync = 0;
  }
  for (const auto& [connection, replica] : replication_->replicas()) {
    if (!replica.has_data && replica.stage != ReplicationNode::Replica::Stage::kHandshake)
      ++facts.replicas_syncing;
    if (facts.replicas_in_sync && replica.has_data && time - replica.heard <= kMinReplicasMaxLag)
      ++*facts.replicas_in_sync;
  }
  facts.is_loading = is_loading();
  facts.is_whole = !facts.is_loading;
  if (facts.is_whole || host_.loads_snapshot()) facts.stamp = stamp();
  if (facts.is_whole) {
    facts.offset = data_.offset();
    facts.last_write = replication_->log().last_write();
    facts.replication_id = data_.history();
    facts.former_replication_id = data_.former_history();
  }
  const bool lacks_offset = facts.offset == ReplOffset{} && !facts.primary_link_up && total_keys() > 0;
  if (lacks_offset && (facts.is_replicating || host_.node().topology().self().is_replica()))
    facts.offset = DataStatus::kUnknownOffset;
  return facts;
}

bool DataNode::is_ahead_of(const DataPosition& place) const {
  return !is_loading() && replication_->log().last_write() > place.offset &&
         data_.includes(place.history, place.offset);
}

void DataNode::replicate_from(const ReplicateFrom& source) {
  forget_replies();
  end_flights([](const Flight&) { return true; });
  replication_->follow({source.ip, source.port, source.primary, source.token});
}

void DataNode::stop_replicating() {
  replication_->promote();
  follow_id_grant();
}

void DataNode::drop_source_link() {
  if (is_in_sync()) replication_->on_lost(primary_link_.value());
}

void DataNode::run_standalone(bool as_primary) {
  as_primary ? replication_->promote() : replication_->leave_cluster();
}

void DataNode::follow_id_grant() {
  if (is_in_cluster()) replication_->follow_id_grant(host_.node().recovery.id_grant());
}

MonoTime DataNode::now() const { return host_.now().mono; }

ConnectionNumber DataNode::connect(const ReplicationNode::Source& source) {
  primary_link_ = LinkId::outbound(++last_link_);
  network_.open(machine_, primary_link_, source.ip, source.port);
  return primary_link_.value();
}

void DataNode::close(ConnectionNumber connection) {
  if (link_of(connection) == primary_link_) primary_link_ = {};
  network_.close(machine_, link_of(connection));
}

void DataNode::send(ConnectionNumber connection, std::string_view bytes) {
  auto packet = std::make_shared<std::string>(1, static_cast<char>(MessageKind::kReplication));
  *packet += bytes;
  network_.send(machine_, link_of(connection), std::move(packet));
}

void DataNode::log(const std::string& line) { host_.trace(line); }

bool DataNode::is_in_cluster() const { return !host_.is_standalone(); }

bool DataNode::pauses_writes() const {
  const CleanStop* const stop = host_.clean_stop();
  return now() < writers_paused_until_ || (stop != nullptr && stop->pauses_writes());
}

SyncSourceStatus DataNode::sync_source_status(const SyncToken& token) const {
  const bool is_group = host_.settings().is_group();
  if (!is_in_cluster())
    return {.rejects_token = !token.empty(), .has_no_data_role = host_.settings().is_witness};
  const ClusterNode& node = host_.node();
  const Node& self = node.topology().self();
  return {.id = node.id(),
          .rejects_token = !token.empty() && !node.sync.accepts_replica(token),
          .restoring_primary = node.recovery.gives_data_to_primary() && !self.primary.is_none()
                                   ? node.topology().node(self.primary).id
                                   : NodeId{},
          .has_no_data_role = is_group && !self.is_replica() && !self.is_voter(),
          .may_be_outdated = node.recovery.refuses_replicas()};
}

SyncMetadata DataNode::sync_metadata() const {
  return {is_in_cluster() ? host_.node().recovery.recovery_points().text() : "", migration_.own_marks()};
}

void DataNode::on_sync_request(const ReplicationId& id, ReplOffset offset) {
  if (is_in_cluster()) host_.on_sync_request({id, offset});
}

void DataNode::on_sync_admitted(const ReplicationId& replica_id, bool is_full) {
  if (is_full) witness_.on_full_copy_served(host_);
  if (is_replica()) return;
  witness_.writes().on_serving(host_);
  witness_.versions().on_sync_served(host_, replica_id);
}

void DataNode::on_acknowledged() {
  update_commit();
  host_.settle_migration();
  release_restores();
  if (CleanStop* const stop = host_.clean_stop()) stop->update();
}

NodeId DataNode::wanted_node(const ReplicationNode::Source& source) const {
  return is_in_cluster() ? source.id : host_.node().group.adopted_primary();
}

ReplOffset DataNode::safe_offset(const SyncToken& token) {
  host_.seal().update();
  const ReplOffset offset =
      std::min(data_.offset(), host_.node().sync.seal().limit(token.replica, stamp().id));
  host_.seal().on_acknowledged(token.replica, offset);
  return offset;
}

bool DataNode::holds_stream(const SyncToken& token) const { return host_.node().sync.holds_stream(token); }

void DataNode::before_flush(const SyncPayload& incoming) {
  host_.note(fmt::format("loads a full sync: its offset goes from {} to {}", data_.offset().value,
                         incoming.data.offset().value));
  witness_.on_full_copy(host_, replication_->source()->id);
  OutgoingData outgoing = replication_->outgoing_data();
  if (is_in_cluster()) {
    outgoing.recoveries = host_.node().recovery.recovery_points();
    outgoing.is_held_elsewhere = host_.node().recovery.is_data_held_elsewhere();
    for (const auto& [slot, keys] : data_.slots()) {
      if (host_.migrator().slot_access().hidden.has(slot)) outgoing.keys -= keys.size();
    }
  }
  witness_.last_copies().on_replacing(host_, incoming.data,
                                      decide_replacement(outgoing, replication_->incoming_data()));
  host_.save_full_sync(incoming.data);
}

void DataNode::on_synced(const ReplicationNode::Source& source, const SyncMetadata& metadata, bool is_full) {
  loaded_slots_.clear();
  witness_.on_holds_that_of(host_, source.id);
  if (is_in_cluster() && (is_full || !metadata.recovery_points.empty()))
    host_.follow_recovery_points(metadata.recovery_points);
  if (is_full) migration_.follow_marks(metadata.marks);
  host_.data_has_come();
}

void DataNode::on_applied(std::span<const Change> changes) {
  if (!changes.empty() && changes.front().slot == kMarksSlot) migration_.follow_marks(changes.front().value);
  host_.data_has_come();
}

}  // namespace skein::sim
