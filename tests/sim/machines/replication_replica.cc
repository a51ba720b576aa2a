// The side of ReplicationNode that follows a primary, as the server's PrimaryLink and FullSync classes do.
#include <skein/base/text.h>
#include <skein/resp/request_text.h>

#include <algorithm>
#include <utility>

#include "replication_node.h"

namespace skein::sim {

void ReplicationNode::handle(const PrimaryLinkMachine::Effects& effects) {
  if (std::exchange(was_streaming_, link_.is_streaming()) && !was_streaming_) down_since_ = owner_.now();
  // The owner can change the node's role in a callback, which voids the remaining effects.
  const std::uint64_t role = role_changes_;
  for (const LinkEffect& effect : effects) {
    if (role != role_changes_) return;
    std::visit([this](const auto& one) { carry_out(one); }, effect);
  }
}

milliseconds ReplicationNode::primary_silence() const {
  const std::optional<MonoTime> since = link_.is_streaming() ? link_.heard() : down_since_;
  return since ? std::chrono::duration_cast<milliseconds>(owner_.now() - *since) : milliseconds::max();
}

void ReplicationNode::carry_out(const link_effect::Connect& /*effect*/) {
  connection_ = owner_.connect(*source_);
}

void ReplicationNode::carry_out(const link_effect::Close& /*effect*/) {
  if (connection_ != 0) owner_.close(std::exchange(connection_, 0));
  stream_.clear();
  unread_.clear();
  ack_pacer_ = {};
}

void ReplicationNode::carry_out(const link_effect::Send& effect) {
  if (connection_ != 0) owner_.send(connection_, effect.bytes);
}

void ReplicationNode::carry_out(const link_effect::Acknowledge& /*effect*/) { send_ack(read_progress()); }

StreamProgress ReplicationNode::read_progress() {
  StreamProgress progress{.received = log_.end() + std::ssize(stream_), .applied = log_.end(), .safe = {}};
  if (!source_->token.empty()) progress.safe = owner_.safe_offset(source_->token);
  return progress;
}

void ReplicationNode::acknowledge_progress() {
  if (!link_.is_streaming() || source_->token.empty()) return;
  if (const StreamProgress progress = read_progress(); ack_pacer_.is_due(progress, owner_.now()))
    send_ack(progress);
}

void ReplicationNode::send_ack(const StreamProgress& progress) {
  ack_pacer_.on_sent(progress, owner_.now());
  const Digits offset(progress.applied.value);
  link_effect::Send request;
  request.bytes.reserve(128);
  if (!progress.safe) {
    request_text::append(request.bytes, {"REPLCONF", "ACK", offset});
  } else if (reports_progress_) {
    request_text::append(request.bytes, {"REPLCONF", "ACK", offset, "SACK", Digits(progress.safe->value),
                                         "RECV", Digits(progress.received.value)});
  } else {
    request_text::append(request.bytes, {"REPLCONF", "ACK", offset, "SACK", Digits(progress.safe->value)});
  }
  carry_out(request);
}

void ReplicationNode::carry_out(const link_effect::Continue& effect) {
  dataset_.on_continued(effect.id.value_or(data_.history()), effect.begins_at, effect.previous_id);
  update_position();
  if (effect.id) drop_replicas();
  owner_.on_synced(Source(*source_), {effect.recovery_points}, false);
}

void ReplicationNode::carry_out(const link_effect::BeginFullSync& effect) {
  incoming_ = Incoming{*effect.id, effect.offset};
}

void ReplicationNode::carry_out(const link_effect::PayloadComplete& /*effect*/) {
  incoming_->payload = decode_payload(incoming_->bytes);
  incoming_->next_step_at = owner_.now() + settings_.fsync_time;
  if (incoming_->payload) return;
  ++counters_.failed_syncs;
  handle(link_.on_sync_failed(SyncFailure::kDamaged, "the checksum does not match", owner_.now()));
}

void ReplicationNode::advance_full_sync() {
  if (!incoming_ || !incoming_->payload) return;
  const MonoTime now = owner_.now();
  if (!incoming_->is_flushed && now >= incoming_->next_step_at) flush_old_data();
  if (now < incoming_->next_step_at) return;
  const SyncMetadata metadata = std::move(incoming_->payload->metadata);
  incoming_.reset();
  if (!down_since_) down_since_ = link_.heard();
  const std::uint64_t role = role_changes_;
  const PrimaryLinkMachine::Effects effects = link_.on_installed(now);
  owner_.on_synced(Source(*source_), metadata, true);
  if (role == role_changes_) handle(effects);
  apply_deferred_role();
}

OutgoingData ReplicationNode::outgoing_data() const {
  return {.position = dataset_.outgoing_position(), .keys = data_.total_keys()};
}

IncomingData ReplicationNode::incoming_data() const {
  const auto& [data, metadata] = *incoming_->payload;
  return {.position = DatasetPosition::of(DataStamp{incoming_->id, incoming_->offset, incoming_->offset},
                                          data.ids().ancestry),
          .keys = data.total_keys(),
          .recoveries = RecoveryPoints::parse(metadata.recovery_points)};
}

void ReplicationNode::flush_old_data() {
  owner_.before_flush(*incoming_->payload);
  drop_replicas();
  data_ = incoming_->payload->data;
  encoder_.set_database(data_.database());
  StoredPosition sent = data_.stored_position();
  sent.id = incoming_->id;
  dataset_.on_replaced(sent, owner_.is_in_cluster());
  log_.restart(incoming_->offset);
  update_position();
  incoming_->is_flushed = true;
  if (data_.total_keys() > 0) incoming_->next_step_at = owner_.now() + settings_.load_time;
}

void ReplicationNode::carry_out(const link_effect::Stream& effect) {
  if (read_limit_) {
    unread_ += effect.bytes;
  } else {
    receive(effect.bytes);
  }
}

void ReplicationNode::receive(std::string_view bytes) {
  stream_ += bytes;
  if (!source_->token.empty() && owner_.holds_stream(source_->token)) return;
  while (!stream_.empty() && execute_next()) owner_.on_applied(unit_);
  acknowledge_progress();
}

bool ReplicationNode::execute_next() {
  std::string_view rest = stream_;
  int database = encoder_.database();
  bool is_in_multi = false;
  unit_.clear();
  do {
    if (rest.empty()) return false;
    RequestParser parser;
    command_.clear();
    const auto status =
        rest.starts_with('*') ? parser.parse(rest, {}, command_) : RequestParser::Status::kError;
    if (status == RequestParser::Status::kNeedMore) return false;
    const std::string_view name = status == RequestParser::Status::kRequest ? command_[0] : "";
    if (const auto change = name == "SET" ? decode_change(command_[1]) : std::nullopt) {
      if (change->slot != kMarksSlot && database_of(*change) != database) ++counters_.wrong_databases;
      unit_.push_back(*change);
    } else if (const auto number = name == "SELECT" ? parse_int64(command_[1]) : std::nullopt) {
      database = static_cast<int>(*number);
    } else if (name == "MULTI" || name == "EXEC") {
      is_in_multi = name == "MULTI";
    } else if (name != "PING" && name != "REPLCONF") {
      abandon_stream();
      return false;
    }
    rest.remove_prefix(parser.consumed());
  } while (is_in_multi);

  const bool wants_ack = command_[0] == "REPLCONF";
  const ReplOffset begin = log_.end();
  log_.append({stream_.data(), stream_.size() - rest.size()});
  if (unit_.empty() ? command_[0] != "SELECT" : unit_.front().slot == kMarksSlot)
    log_.note_no_writes(begin, log_.end());
  stream_.erase(0, stream_.size() - rest.size());
  encoder_.set_database(database);
  for (const Change& change : unit_) data_.put(change);
  feed_replicas();
  if (wants_ack) carry_out(link_effect::Acknowledge{});
  return true;
}

void ReplicationNode::abandon_stream() {
  ++counters_.damaged_streams;
  forget_id();
  handle(link_.on_stream_broken("protocol error", owner_.now()));
}

void ReplicationNode::forget_id() {
  drop_replicas();
  dataset_.on_history_lost();
  update_position();
}

void ReplicationNode::discard_history() {
  forget_id();
  if (!incoming_) handle(link_.on_lost("keys were deleted", owner_.now()));
}

}  // namespace skein::sim
