#include "export_link.h"

#include <fmt/format.h>

#include <skein/base/checksums.h>
#include <skein/base/clock.h>
#include <skein/cluster/node/node.h>
#include <skein/command/table/key_finder.h>
#include <skein/replication/lag_verdict.h>
#include <skein/server/log/log.h>
#include <skein/server/replication/replication.h>

#include "slot_sizes.h"

namespace skein {

namespace {

// The link stops queueing data on the socket while this many bytes are unsent. Further data waits in the
// snapshot's queue or in the write buffer.
constexpr std::size_t kSendWindow = std::size_t{256} << 10;
// The timeout for a target that has stopped reading the snapshot. It applies only while a save or a full sync
// is waiting for the snapshot to end. On timeout, the migration fails.
constexpr seconds kStalledSnapshot{10};

// Returns those of `wanted` that have keys in the slots. It visits the keys only if the database has such
// values.
ModuleSet modules_in_slots(const Database& db, const SlotBitmap& slots, ModuleSet wanted) {
  wanted = wanted & ModuleSet::with_keys(db.module_keys());
  ModuleSet found;
  slots.for_each([&](Slot slot) {
    if ((wanted - found).empty()) return;
    db.walk_slot(slot, [&](const Entry& entry) {
      if (is_module_type(entry.type())) found.add(module_of(entry.type()));
    });
  });
  return found & wanted;
}

}  // namespace

ExportLink::ExportLink(Parts parts, const MigrationJob& job)
    : parts_(parts),
      slots_(job.slots),
      heard_at_(read_boot_clock()),
      written_at_(heard_at_),
      acked_at_(heard_at_) {
  const Topology& topology = parts_.node.topology();
  client_ = std::make_unique<NodeClient>(
      parts_.loop, parts_.settings, parts_.node, topology.node(topology.find(job.target)),
      NodeClient::Options{.on_reply = [this](const Reply& reply) { on_reply(reply); },
                          .on_failed =
                              [this](const std::string& why) {
                                fail("the connection to the target failed: " + explain_peer_error(why));
                              },
                          .on_written = [this] { on_written(); }});
  std::vector<std::string> establish{"CLUSTER",        "SYNCSLOTS", "ESTABLISH",  "SOURCE",
                                     job.source.str(), "NAME",      job.id.str(), "SLOTSRANGE"};
  const SlotRuns runs(slots_.wire());
  for (const auto& [first, last] : runs.ranges())
    establish.insert(establish.end(), {std::to_string(first.value), std::to_string(last.value)});
  client_->send_command(establish);
  encoder_.set_database(0);
}

void ExportLink::close() {
  const Stage previous = std::exchange(stage_, Stage::kClosed);
  if (previous == Stage::kSnapshot) parts_.snapshots.cancel();
  if (previous == Stage::kSnapshot || previous == Stage::kStreaming) parts_.replication.set_tap(nullptr);
  if (previous == Stage::kStreaming) parts_.snapshots.defer_save_points({});
  client_.reset();
  unsent_.advance(unsent_.behind());
}

void ExportLink::fail(std::string reason) {
  if (stage_ == Stage::kClosed) return;
  close();
  parts_.listener.on_link_failed(std::move(reason));
}

void ExportLink::on_reply(const Reply& reply) {
  heard_at_ = read_boot_clock();
  if (reply.kind == Reply::Kind::kError) {
    const bool is_busy = reply.text.starts_with("TRYAGAIN") || reply.text.starts_with("BUSY");
    if (stage_ != Stage::kEstablishing || !is_busy)
      return fail("the target replied: " + explain_peer_error(reply.text));
    return parts_.listener.on_link_message(LinkMessage::kBusy, explain_peer_error(reply.text));
  }
  if (stage_ == Stage::kEstablishing && reply.kind == Reply::Kind::kStatus) {
    stage_ = Stage::kAccepted;
    return parts_.listener.on_link_message(LinkMessage::kAccept, {});
  }
  const std::string_view name = reply.parts.size() > 2 ? std::string_view(reply.parts[2].text) : "";
  if (name == link_messages::kAck) {
    const std::string_view note = reply.parts.size() > 3 ? std::string_view(reply.parts[3].text) : "";
    if (note == link_messages::kCanSave) target_modules_ = ModuleSet::parse(reply.parts.back().text);
    if (note == link_messages::kSaved) on_target_saved(reply.parts.back().text);
    return;
  }
  const auto message = link_messages::parse(name);
  if (!message || stage_ != Stage::kStreaming) return fail("the target sent an unexpected message");
  parts_.listener.on_link_message(*message, reply.parts.back().text);
}

void ExportLink::on_written() {
  written_at_ = read_boot_clock();
  if (stage_ == Stage::kSnapshot) parts_.snapshots.resume_stream();
  if (stage_ != Stage::kStreaming || buffered() == 0) return;
  flush();
  if (is_caught_up()) parts_.listener.on_link_drained();
}

void ExportLink::start_snapshot() {
  if (const ModuleSet lacked =
          modules_in_slots(parts_.keyspace.db(0), slots_, ModuleSet::all() - target_modules_);
      !lacked.empty())
    return fail(fmt::format(
        "the slots have {}, which the target or one of its replicas cannot load. Upgrade that shard first",
        lacked.values()));
  client_->send_command({"CLUSTER", "SYNCSLOTS", std::string(link_messages::kAck),
                         std::string(link_messages::kSize),
                         std::to_string(estimate_slot_sizes(parts_.keyspace.db(0), slots_).total)});
  for (const std::string& code : parts_.keyspace.libraries().texts())
    client_->send_command({"CLUSTER", "SYNCSLOTS", std::string(link_messages::kLibrary), code});
  client_->send_command({"SELECT", "0"});
  std::vector<Slot> slots;
  slots_.for_each([&](Slot slot) {
    if (parts_.keyspace.db(0).count_in_slot(slot) > 0) slots.push_back(slot);
  });
  if (!slots.empty()) {
    const auto started = parts_.snapshots.snapshot_to_stream(
        {},
        {.on_bytes = [this](std::string_view bytes) { client_->send_bytes(bytes); },
         .want_more = [this] { return client_->unsent() < kSendWindow; },
         .on_end =
             [this, alive = std::weak_ptr(alive_)](const Result<void>& outcome) {
               if (!alive.expired()) on_snapshot_end(outcome);
             },
         .drop_hung =
             [this] {
               if (client_->unsent() > 0 && read_boot_clock() - written_at_ > kStalledSnapshot)
                 fail("the target stopped reading, and a save or full sync had to start");
             }},
        slots);
    if (!started) return fail("the snapshot could not be started: " + started.error().message());
  }
  stage_ = Stage::kSnapshot;
  parts_.replication.set_tap(this);
  if (slots.empty()) on_snapshot_end({});
}

void ExportLink::on_snapshot_end(const Result<void>& outcome) {
  if (stage_ != Stage::kSnapshot) return;
  stage_ = Stage::kStreaming;
  if (!outcome) return fail("the snapshot failed: " + outcome.error().message());
  // The buffered writes go first, so that the target has applied them when it asks for the pause.
  send(LinkMessage::kSnapshotEnd, {});
}

// Asks the target to save the imported keys, so that data that is in this node's RDB file is also on the
// target's disk before the handover. If this node then saves newer writes, it asks again. During a repeated
// request, this node defers its automatic saves, because the two nodes could otherwise alternate saves
// forever.
void ExportLink::request_save_if_needed(MonoTime now) {
  if (stage_ != Stage::kStreaming || has_sent_paused_) return;
  const std::uint64_t saves = parts_.snapshots.completed_saves();
  if (!has_unsaved_writes_) own_saves_ = saves;
  if (waits_for_save() || (target_save_time_ ? saves == own_saves_ : !parts_.listener.has_data_on_disk()))
    return;
  if (target_save_time_) parts_.snapshots.defer_save_points(now + 2 * *target_save_time_ + seconds{1});
  own_saves_ = saves;
  has_unsaved_writes_ = false;
  save_requested_at_ = now;
  const std::string_view request[] = {"CLUSTER", "SYNCSLOTS", link_messages::kAck, link_messages::kSave};
  encoder_.add_bare(request);
}

void ExportLink::on_target_saved(std::string_view file) {
  if (!save_requested_at_) return;
  if (file == link_messages::kInNoFile || (parts_.settings.appendonly && file != link_messages::kInAof)) {
    parts_.log.warning(fmt::format(
        "The target of the slot migration {}, so a crash can lose more data there than here. Give it this node's "
        "save and appendonly settings",
        file == link_messages::kInNoFile ? "has persistence turned off and could not save the keys"
                                         : "has no AOF"));
  }
  target_save_time_ = read_boot_clock() - *save_requested_at_;
  save_requested_at_.reset();
  parts_.listener.on_link_drained();
}

// Buffers a propagated write for the target if its key is in a migrating slot. Commands are filtered one by
// one, because a script can write to several slots. MULTI and EXEC are dropped, because the target hides the
// keys from clients until it owns the slots.
void ExportLink::on_effect(std::span<const std::string_view> arguments) {
  const Command* const command = parts_.commands.resolve_original(arguments);
  found_.clear();
  if (command == nullptr || !find_keys(*command, arguments, found_) || found_.empty()) return;
  if (!slots_.has(slot_of_key(arguments[found_.front().position]))) return;
  // The target accepts no writes after the kPaused message. Expiry and eviction may still delete keys here;
  // drop those deletions, because the target expires and evicts keys itself. Any other write is unexpected:
  // forward it, so that the target rejects it and the migration fails instead of losing the write.
  if (has_sent_paused_ && (command->name == "del" || command->name == "unlink" || command->name == "hdel"))
    return;
  has_unsaved_writes_ = true;
  const Command& named = command->container != nullptr ? *command->container : *command;
  if (named.called == named.name) return encoder_.add_call(0, arguments);
  std::vector<std::string_view> original(arguments.begin(), arguments.end());
  original[0] = named.name;
  encoder_.add_call(0, original);
}

void ExportLink::send(LinkMessage message, const MigrationShardId& shard) {
  if (stage_ != Stage::kStreaming) return;
  has_sent_paused_ = has_sent_paused_ || message == LinkMessage::kPaused;
  encoder_.add_bare(link_messages::command_for(message, shard));
  flush();
}

void ExportLink::flush() {
  constexpr std::size_t kPiecesAtOnce = 16;
  std::vector<std::string_view> pieces;
  while (buffered() > 0 && client_->unsent() < kSendWindow) {
    pieces.clear();
    unsent_.pieces(kPiecesAtOnce, pieces);
    std::size_t bytes = 0;
    for (const std::string_view piece : pieces) {
      client_->send_bytes(piece);
      bytes += piece.size();
    }
    unsent_.advance(bytes);
  }
}

bool ExportLink::is_caught_up() const {
  const std::int64_t limit = parts_.settings.slot_migration_max_failover_repl_bytes;
  return stage_ == Stage::kStreaming && !waits_for_save() &&
         (limit < 0 || buffered() <= static_cast<std::uint64_t>(limit));
}

void ExportLink::poll(MonoTime now, bool may_start) {
  if (stage_ == Stage::kWaitingForSnapshot && may_start)
    parts_.snapshots.may_start() ? start_snapshot() : parts_.snapshots.end_stalled_snapshot();
  if (stage_ == Stage::kClosed) return;
  if (now - heard_at_ > parts_.settings.repl_timeout) return fail("the target was silent for repl-timeout");
  // Send a periodic ACK as a keepalive. None is needed during the snapshot, whose data shows the target that
  // this node is alive.
  if (now - acked_at_ >= link_messages::kAckInterval && stage_ != Stage::kEstablishing &&
      stage_ != Stage::kSnapshot) {
    acked_at_ = now;
    const std::string_view ack[] = {"CLUSTER", "SYNCSLOTS", link_messages::kAck};
    stage_ == Stage::kStreaming ? encoder_.add_bare(ack)
                                : client_->send_command({std::begin(ack), std::end(ack)});
  }
  request_save_if_needed(now);
  if (stage_ == Stage::kStreaming) flush();

  const auto& limit = parts_.settings.client_output_buffer_limit[kReplicaClients];
  const LagVerdict verdict =
      judge_lag(buffered(), {limit.hard, limit.soft, limit.soft_for}, 0, above_soft_limit_since_, now);
  if (is_over(verdict)) {
    return fail(
        "the writes that the target has not received exceed the replica class of client-output-buffer-limit. "
        "Raise that limit, or move fewer slots at a time");
  }
  if (verdict == LagVerdict::kWithin) {
    above_soft_limit_since_ = {};
  } else if (above_soft_limit_since_ == MonoTime{}) {
    above_soft_limit_since_ = now;
  }
}

std::uint64_t ExportLink::cow_bytes() const {
  return stage_ == Stage::kSnapshot ? parts_.snapshots.persistence_facts().memory_now : 0;
}

std::string_view ExportLink::describe_wait() const {
  if (stage_ == Stage::kWaitingForSnapshot && parts_.snapshots.is_running())
    return "the source must first finish a save or an AOF rewrite or a full sync";
  return waits_for_save() ? link_messages::kWaitsForSave : "";
}

}  // namespace skein
