// Roles and replication IDs, which the server's Replication class manages.
#include "replication_node.h"

#include <skein/replication/startup_choice.h>

#include <utility>

namespace skein::sim {

ReplicationNode::ReplicationNode(Owner& owner, Dataset& data, Random& random,
                                 const ReplicationSettings& settings, std::string ip, std::uint16_t port)
    : owner_(owner),
      data_(data),
      random_(random),
      settings_(settings),
      value_(settings.value_size, 'x'),
      log_(settings.backlog),
      ids_(data.ids(), random),
      loaded_(data.history().is_none() ? DataStamp{} : data.stamp()),
      link_({.user = {},
             .password = {},
             .listening_port = port,
             .announced_ip = std::move(ip),
             .timeout = settings.timeout}) {
  log_.restart(loaded_.offset);
  log_.open();
  encoder_.set_database(data.database());
  const PositionUse use =
      decide_position_use({.position = loaded_.id.is_none() ? PositionUse::kNone : PositionUse::kResume});
  has_history_ = use != PositionUse::kNone;
  auto ancestry = data.ids().ancestry;
  has_history_ ? ids_.on_loaded(loaded_.id, loaded_.offset, use == PositionUse::kResume)
               : ids_.on_replaced(make_unversioned_id(random_));
  data.ids().ancestry = std::move(ancestry);
  update_position();
}

void ReplicationNode::update_position() {
  // Only the file knows which of the bytes before the loaded offset were pings.
  const ReplOffset last_write = log_.last_write() == loaded_.offset ? loaded_.last_write : log_.last_write();
  data_.set_position({ids_.file_id(log_.end()), log_.end(), last_write}, encoder_.database());
}

void ReplicationNode::follow(const Source& source) {
  next_source_ = source;
  is_role_deferred_ = is_loading();
  if (is_role_deferred_) return;
  const bool keeps_link =
      source_ && source_->ip == source.ip && source_->port == source.port && source_->token == source.token;
  source_ = source;
  if (keeps_link) return;
  ++role_changes_;
  ids_.on_following(log_.end());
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
  if (source_ || is_loading() || !ids_.follow_grant(grant, log_.end())) return;
  update_position();
  drop_replicas();
}

void ReplicationNode::leave_cluster() {
  if (is_loading()) return;
  ids_.on_standalone(log_.end());
  update_position();
}

std::optional<SavedBacklog> ReplicationNode::backlog_to_save() {
  return ids_.file_id(log_.end()) == data_.ids().id ? copy_backlog(data_.ids(), log_) : std::nullopt;
}

void ReplicationNode::tick() {
  const MonoTime now = owner_.now();
  if (source_) {
    if (!stream_.empty()) carry_out(link_effect::Stream{});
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
