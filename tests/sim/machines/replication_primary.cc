// The side of ReplicationNode that serves replicas, as the server's Replicas class does.
#include <fmt/format.h>
#include <skein/base/assert.h>
#include <skein/base/text.h>
#include <skein/base/wire_words.h>
#include <skein/replication/sync_verdict.h>

#include <algorithm>
#include <utility>

#include "replication_node.h"

namespace skein::sim {

namespace {

using ReplicaStage = ReplicationNode::Replica::Stage;

void apply_replconf(ReplicationNode::Replica& replica, std::string_view option, std::string_view value) {
  if (option == "listening-port") replica.port = static_cast<std::uint16_t>(*parse_uint64(value));
  if (option == "ip-address") replica.ip = value;
  if (option == "capa" && value.starts_with(wire_words::kSourceIs))
    replica.wanted = *NodeId::parse(value.substr(wire_words::kSourceIs.size()));
  if (option == "capa" && value.starts_with(wire_words::kNodeIs))
    replica.node = NodeId::parse(value.substr(wire_words::kNodeIs.size())).value_or(NodeId{});
  if (option == "sync-token") {
    const std::size_t dash = value.find('-');
    replica.token = {*parse_uint64(value.substr(0, dash)), *parse_uint64(value.substr(dash + 1))};
  }
}

}  // namespace

void ReplicationNode::write(std::span<const Change> changes) {
  if (changes.size() > 1) encoder_.begin_unit();
  for (const Change& change : changes) {
    const ChangeText text = encode_change(change);
    const std::string_view words[] = {"SET", {text.data(), text.size()}, value_};
    change.slot == kMarksSlot ? encoder_.add_bare(words) : encoder_.add(database_of(change), words);
    data_.put(change);
  }
  if (changes.size() > 1) encoder_.end_unit();
  feed_replicas();
}

void ReplicationNode::request_acks() {
  if (!source_ && !dataset_.ids().is_holding()) propagate_bare({"REPLCONF", "GETACK", "*"});
}

void ReplicationNode::propagate_bare(std::initializer_list<std::string_view> words) {
  encoder_.add_bare(words);
  feed_replicas();
}

// Follows every addition to the log.
void ReplicationNode::feed_replicas() {
  update_position();
  for (auto& [connection, replica] : replicas_) {
    while (replica.stage == ReplicaStage::kOnline && replica.reader->behind() > 0) {
      replica.reader->pieces(1, pieces_);
      owner_.send(connection, pieces_.front());
      replica.reader->advance(pieces_.front().size());
    }
  }
}

void ReplicationNode::tick_replicas(MonoTime now) {
  advance_snapshot();
  if (now - checked_at_ < seconds{1}) return;
  // After a pause, the replicas' acknowledgements have yet to be read.
  const bool was_paused = now - std::exchange(checked_at_, now) > seconds{3};
  bool has_replicas = false;
  for (auto next = replicas_.begin(); next != replicas_.end();) {
    const auto& [connection, replica] = *next++;
    has_replicas = has_replicas || replica.stage != ReplicaStage::kHandshake;
    const bool is_in_transfer = replica.stage == ReplicaStage::kInTransfer;
    if (replica.stage == ReplicaStage::kAwaitsSnapshot || (is_in_transfer && !settings_.full_sync.diskless)) {
      owner_.send(connection, "\n");
    } else if (!is_in_transfer && !was_paused && now - replica.heard > settings_.timeout) {
      drop_replica(connection);
    }
  }
  if (!has_replicas) pinged_at_ = now;
  if (source_ || now - pinged_at_ < settings_.ping_period || owner_.pauses_writes()) return;
  pinged_at_ = now;
  propagate_bare({"PING"});
}

void ReplicationNode::on_requests(ConnectionNumber connection, std::string_view bytes) {
  // Every replica begins with a PING. Anything else is left over from a connection that was closed.
  if (!replicas_.contains(connection) && !bytes.ends_with("PING\r\n")) return;
  Replica& replica = replicas_[connection];
  replica.heard = owner_.now();
  std::string replies;
  while (bytes.starts_with('*')) {
    RequestParser parser;
    command_.clear();
    const auto status = parser.parse(bytes, {}, command_);
    SKEIN_ASSERT(status == RequestParser::Status::kRequest);
    bytes.remove_prefix(parser.consumed());
    if (command_[0] == "PING") return owner_.send(connection, is_loading() ? "-LOADING\r\n" : "+PONG\r\n");
    if (command_[0] == "PSYNC") {
      on_psync(connection, command_[1], *parse_int64(command_[2]));
      return drop_earlier_links(connection);
    }
    if (command_[0] != "REPLCONF") return drop_replica(connection);
    if (command_[1] == "ACK") return on_ack(replica, command_);
    for (std::size_t i = 1; i + 1 < command_.size(); i += 2)
      apply_replconf(replica, command_[i], command_[i + 1]);
    replies += "+OK\r\n";
  }
  if (!replies.empty()) owner_.send(connection, replies);
}

void ReplicationNode::on_ack(Replica& replica, const Arguments& words) {
  if (replica.stage < ReplicaStage::kAwaitsAck) return;
  replica.has_data = true;
  replica.acknowledged = ReplOffset{*parse_int64(words[2])};
  if (words.size() > 3) replica.safe = ReplOffset{*parse_int64(words[4])};
  replica.received = words.size() > 5 ? std::optional(ReplOffset{*parse_int64(words[6])}) : std::nullopt;
  if (std::exchange(replica.stage, ReplicaStage::kOnline) != ReplicaStage::kOnline) feed_replicas();
  owner_.on_acknowledged();
}

SyncAdmission ReplicationNode::admission_of(const Replica& replica) const {
  SyncSourceStatus status = owner_.sync_source_status(replica.token);
  status.is_loading = is_loading();
  status.is_replica = is_replica();
  status.is_link_up = link_.is_streaming();
  return decide_sync_admission(replica.wanted, status, replica.node);
}

void ReplicationNode::on_psync(ConnectionNumber connection, std::string_view id, std::int64_t next_byte) {
  Replica& replica = replicas_.at(connection);
  const ReplicationId replica_id = *ReplicationId::parse(id);
  const ReplOffset offset{next_byte - 1};
  if (!is_loading() && admission_of(replica) != SyncAdmission::kWrongNode)
    owner_.on_sync_request(replica_id, offset);
  if (const SyncAdmission verdict = admission_of(replica); verdict != SyncAdmission::kAdmit)
    return owner_.send(connection, fmt::format("-{}\r\n", describe_sync_refusal(verdict, replica.wanted)));
  dataset_.on_sync_accepted();
  update_position();
  const History& history = data_.ids();
  const bool is_full = judge_sync(id, next_byte, history, log_) != SyncVerdict::kContinue;
  owner_.on_sync_admitted(replica_id, is_full);
  if (is_full) {
    replica.stage = ReplicaStage::kAwaitsSnapshot;
    const auto arrival = plan_.on_arrival({connection, true, {}, owner_.now()}, outgoing_.has_value(),
                                          outgoing_ && log_.holds(plan_.under_way()->at));
    return arrival == FullSyncPlan::Arrival::kJoins ? attach(connection) : advance_snapshot();
  }
  replica.stage = ReplicaStage::kOnline;
  replica.has_data = true;
  replica.acknowledged = offset;
  replica.reader.emplace(log_.read_from(offset));
  std::string reply = "+CONTINUE " + history.id.str();
  if (!replica.wanted.is_none()) {
    reply += fmt::format(" {} {}", history.former ? history.former->until.value : 0,
                         owner_.sync_metadata().recovery_points);
    if (history.former) reply += history.former->id.view();
  }
  owner_.send(connection, reply + "\r\n");
  feed_replicas();
}

void ReplicationNode::advance_snapshot() {
  if (plan_.waiting() > 0) {
    FullSyncPolicy policy = settings_.full_sync;
    if (owner_.lacks_sync_replicas()) policy.delay = {};
    if (const auto start = plan_.next_start(owner_.now(), policy, false)) start_snapshot(*start);
  }
  if (!outgoing_ || owner_.now() < outgoing_->done_at) return;
  const bool is_stream = plan_.under_way()->kind == FullSyncPlan::Kind::kStream;
  for (auto& [connection, replica] : replicas_) {
    if (replica.stage != ReplicaStage::kInTransfer) continue;
    owner_.send(connection, outgoing_->rest);
    replica.stage = is_stream ? ReplicaStage::kAwaitsAck : ReplicaStage::kOnline;
    replica.heard = owner_.now();
  }
  outgoing_.reset();
  plan_.on_ended();
  feed_replicas();
}

void ReplicationNode::start_snapshot(const FullSyncPlan::Start& start) {
  SyncPayload payload{data_.to_file(), owner_.sync_metadata()};
  payload.data.ids().former = dataset_.describe_snapshot(is_replica()).former;
  if (!source_) encoder_.forget_database();
  const std::string bytes = encode_payload(payload);
  outgoing_ = {fmt::format("+FULLRESYNC {} {}\r\n", data_.history().view(), log_.end().value),
               {},
               owner_.now() + settings_.transfer_time};
  if (start.kind == FullSyncPlan::Kind::kStream) {
    const std::string mark = random_.hex(40);
    outgoing_->head += "$EOF:" + mark + "\r\n" + bytes.substr(0, bytes.size() / 2);
    outgoing_->rest = bytes.substr(bytes.size() / 2) + mark;
  } else {
    outgoing_->rest = fmt::format("${}\r\n", bytes.size()) + bytes;
  }
  plan_.on_started(start, log_.end());
  for (const ConnectionNumber connection : start.who) attach(connection);
}

void ReplicationNode::attach(ConnectionNumber connection) {
  Replica& replica = replicas_.at(connection);
  replica.stage = ReplicaStage::kInTransfer;
  replica.reader.emplace(log_.read_from(plan_.under_way()->at));
  owner_.send(connection, outgoing_->head);
}

void ReplicationNode::drop_replica(ConnectionNumber connection) {
  owner_.close(connection);
  plan_.on_left(connection);
  replicas_.erase(connection);
  const auto needs_snapshot = [](const auto& entry) {
    return entry.second.stage == ReplicaStage::kInTransfer;
  };
  if (std::ranges::any_of(replicas_, needs_snapshot)) return;
  outgoing_.reset();
  plan_.on_ended();
}

void ReplicationNode::drop_earlier_links(ConnectionNumber connection) {
  const auto newest = replicas_.find(connection);
  if (newest == replicas_.end() || newest->second.stage == ReplicaStage::kHandshake) return;
  const SyncToken token = newest->second.token;
  for (auto next = replicas_.begin(); next != replicas_.end() && !token.empty();) {
    const auto& [other, replica] = *next++;
    if (other != connection && replica.stage != ReplicaStage::kHandshake && replica.token == token)
      drop_replica(other);
  }
}

void ReplicationNode::drop_replicas() {
  for (auto next = replicas_.begin(); next != replicas_.end();) {
    const auto& [connection, replica] = *next++;
    if (replica.stage != ReplicaStage::kHandshake) drop_replica(connection);
  }
}

}  // namespace skein::sim
