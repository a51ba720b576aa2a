// The source node's end of a slot migration's connection. It sends a snapshot of the slots,
// and then the writes to those slots that have been buffered since its start.
#pragma once

#include <memory>
#include <optional>

#include <skein/replication/effect_encoder.h>
#include <skein/replication/log.h>
#include <skein/server/replication/effect_feed.h>

#include "link_messages.h"
#include "node_client.h"

namespace skein {

class Keyspace;
class Log;
class Replication;
class Snapshots;

class ExportLink final : private EffectTap {
 public:
  struct Parts {
    asio::io_context& loop;
    const Settings& settings;
    Log& log;
    const ClusterNode& node;
    const Keyspace& keyspace;
    const CommandTable& commands;
    Snapshots& snapshots;
    Replication& replication;
    link_messages::Listener& listener;
  };
  // Connects to the migration's target, which must be a known node, and sends CLUSTER SYNCSLOTS ESTABLISH.
  ExportLink(Parts parts, const MigrationJob& job);
  ~ExportLink() override { close(); }
  ExportLink(const ExportLink&) = delete;
  ExportLink& operator=(const ExportLink&) = delete;

  // Requests the snapshot of the slots. A later `poll` starts it, as soon as no other snapshot is
  // running.
  void request_copy() { stage_ = Stage::kWaitingForSnapshot; }
  void send(LinkMessage message, const MigrationShardId& shard);
  // Sends the buffered writes, and checks the timeout and the buffer limit. Starts a requested snapshot only
  // if `may_start` is set.
  void poll(MonoTime now, bool may_start);
  // Disconnects, and cancels the snapshot. The listener is not called afterwards.
  void close();

  // Returns the memory of the running snapshot.
  [[nodiscard]] std::uint64_t cow_bytes() const;
  // Returns why the export is waiting, or an empty string.
  [[nodiscard]] std::string_view describe_wait() const;
  [[nodiscard]] bool waits_for_save() const { return save_requested_at_.has_value(); }
  [[nodiscard]] bool is_caught_up() const;
  [[nodiscard]] std::size_t buffered() const { return unsent_.behind(); }
  [[nodiscard]] MonoTime heard_at() const { return heard_at_; }

 private:
  enum class Stage : std::uint8_t {
    kEstablishing,
    kAccepted,
    kWaitingForSnapshot,
    kSnapshot,
    kStreaming,
    kClosed
  };

  void on_effect(std::span<const std::string_view> arguments) override;
  void on_reply(const Reply& reply);
  void on_written();
  void start_snapshot();
  void on_snapshot_end(const Result<void>& outcome);
  void request_save_if_needed(MonoTime now);
  void on_target_saved(std::string_view file);
  void flush();
  void fail(std::string reason);

  Parts parts_;
  SlotBitmap slots_;
  Stage stage_ = Stage::kEstablishing;
  bool has_sent_paused_ = false;
  ModuleSet target_modules_;
  // True if the slots have been written to since the target was last asked to save.
  bool has_unsaved_writes_ = true;
  // When the target was asked to save the keys, or nullopt if no such request is pending.
  std::optional<MonoTime> save_requested_at_;
  // How long the target took to answer the last request to save.
  std::optional<nanoseconds> target_save_time_;
  // The value of Snapshots::completed_saves() that the last save request to the target accounts for. If this
  // node saves newer writes to the slots, the target must save again.
  std::uint64_t own_saves_ = 0;
  std::unique_ptr<NodeClient> client_;
  ReplicationLog writes_{0};
  ReplicationLog::Reader unsent_ = writes_.read_from(writes_.end());
  EffectEncoder encoder_{writes_};
  std::vector<FoundKey> found_;
  MonoTime heard_at_;
  MonoTime written_at_;
  MonoTime acked_at_;
  MonoTime above_soft_limit_since_{};
  // Lets the snapshot's completion callback detect that this object has been destroyed.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace skein
