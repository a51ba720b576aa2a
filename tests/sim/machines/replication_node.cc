// Role changes, which the server's Replication class carries out.
#include "replication_node.h"

#include <utility>

namespace skein::sim {

ReplicationNode::ReplicationNode(Owner& owner, Dataset& data, Random& random,
                                 const ReplicationSettings& settings, std::string ip, std::uint16_t port,
                                 Start start)
    : owner_(owner),
      data_(data),
      random_(random),
      settings_(settings),
      value_(settings.value_size, 'x'),
      log_(settings.backlog),
      dataset_({.history = data.ids(),
                .log = log_,
                .random = random,
                .count_changes = [&data] { return data.changes(); }}),
      link_({.user = {},
             .password = {},
             .listening_port = port,
             .announced_ip = std::move(ip),
             .timeout = settings.timeout}) {
  const StoredPosition file = data.stored_position(start.is_exact);
  const bool has_position = !file.id.is_none();
  // A cluster node keeps the loaded ID. Drawing another one first would only consume random numbers.
  if (!has_position || !start.role.is_in_cluster) data.ids() = History::begin(random_);
  log_.restart(has_position ? file.offset : ReplOffset{});
  log_.open();
  encoder_.set_database(data.database());
  if (has_position) dataset_.on_loaded(file, start.role);
  update_position();
}

void ReplicationNode::update_position() { data_.set_position(dataset_.file_stamp(), encoder_.database()); }

void ReplicationNode::follow(const Source& source) {
  next_source_ = source;
  is_role_deferred_ = is_loading();
  if (is_role_deferred_) return;
  const bool keeps_link =
      source_ && source_->ip == source.ip && source_->port == source.port && source_->token == source.token;
  source_ = source;
  if (keeps_link) return;
  ++role_changes_;
  dataset_.ids().on_following(log_.end());
  link_.set_token(source.token);
  handle(link_.follow(source.ip, owner_.now()));
  down_since_.reset();
}

void ReplicationNode::promote() {
  next_source_.reset();
  is_role_deferred_ = is_loading();
  if (is_role_deferred_) return;
  if (source_) {
    ++role_changes_;
    handle(link_.stop());
    source_.reset();
    down_since_.reset();
    if (!owner_.is_in_cluster()) data_.ids().branch(random_, log_.end());
    drop_replicas();
  }
  encoder_.forget_database();
  if (!owner_.is_in_cluster()) leave_cluster();
}

void ReplicationNode::set_loading(bool is_loading) {
  loads_file_ = is_loading;
  apply_deferred_role();
}

void ReplicationNode::apply_deferred_role() {
  if (is_role_deferred_) next_source_ ? follow(Source(*next_source_)) : promote();
}

void ReplicationNode::follow_id_grant(const std::optional<IdGrant>& grant) {
  if (source_ || is_loading() || !dataset_.ids().follow_grant(grant, log_.end())) return;
  update_position();
  drop_replicas();
}

void ReplicationNode::leave_cluster() {
  if (is_loading()) return;
  dataset_.ids().on_standalone(log_.end());
  update_position();
}

std::optional<SavedBacklog> ReplicationNode::backlog_to_save() {
  return dataset_.file_id(log_.end()) == data_.ids().id ? copy_backlog(data_.ids(), log_) : std::nullopt;
}

void ReplicationNode::tick() {
  const MonoTime now = owner_.now();
  if (source_) {
    const std::string bytes = unread_.substr(0, read_limit_.value_or(0));
    unread_.erase(0, bytes.size());
    if (!stream_.empty() || !bytes.empty()) receive(bytes);
    handle(link_.on_tick(now));
    advance_full_sync();
  }
  tick_replicas(now);
}

void ReplicationNode::on_connected(ConnectionNumber connection) {
  if (connection != connection_) return;
  source_->id = owner_.wanted_node(*source_);
  link_.mean(source_->id, owner_.sync_source_status({}).id);
  handle(link_.on_connected(owner_.now()));
}

void ReplicationNode::on_lost(ConnectionNumber connection) {
  if (connection == connection_) return handle(link_.on_lost("the connection was lost", owner_.now()));
  if (replicas_.contains(connection)) drop_replica(connection);
}

void ReplicationNode::on_bytes(ConnectionNumber connection, std::string_view bytes) {
  if (connection != connection_) return on_requests(connection, bytes);
  handle(link_.on_bytes(bytes, PrimaryLinkMachine::Place{data_.history(), log_.end()}, owner_.now()));
  advance_full_sync();
}

}  // namespace skein::sim
