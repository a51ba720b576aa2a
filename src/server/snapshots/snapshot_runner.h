// Runs one background snapshot at a time: it steps the SnapshotEncoder on the event loop, and passes the
// chunks to the writer thread. Save points, logging and INFO are in snapshots.h.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include <skein/persist/snapshot_encoder.h>
#include <skein/server/snapshots/snapshot_share.h>
#include <skein/server/snapshots/snapshots.h>

#include "snapshot_writer.h"

namespace skein {

class SnapshotPump;

class SnapshotRunner {
 public:
  struct Hooks {
    // It runs about every millisecond or more often, and may call cancel().
    std::function<void()> on_round;
    // See SnapshotEncoder::limit_memory(). After a refusal, on_out_of_memory must call cancel().
    std::function<bool(std::size_t bytes)> has_room;
    std::function<void()> on_out_of_memory;
    // It runs once unless the snapshot is cancelled, and for a stream after its last byte.
    std::function<void(Result<void>)> on_end;
  };
  SnapshotRunner(asio::io_context& loop, Keyspace& keyspace, Snapshots::Owner& owner, Hooks hooks);
  SnapshotRunner(const SnapshotRunner&) = delete;
  SnapshotRunner& operator=(const SnapshotRunner&) = delete;
  ~SnapshotRunner();

  // These two require that no snapshot is running. start_file() returns the file's final path.
  [[nodiscard]] Result<std::string> start_file(const SnapshotPlan& plan, const std::string& folder,
                                               const std::string& name);
  [[nodiscard]] Result<void> start_stream(const SnapshotPlan& plan,
                                          std::function<void(std::string_view)> on_bytes,
                                          std::function<bool()> want_more);
  void resume_stream();
  // Returns true if the snapshot had already replaced the RDB file.
  bool cancel();

  // The following functions describe the running snapshot.
  [[nodiscard]] std::size_t keys_total() const { return keys_total_; }
  [[nodiscard]] std::size_t keys_done() const { return encoder_ ? encoder_->keys_taken() : keys_total_; }
  [[nodiscard]] bool is_encoding() const { return writer_ && encoder_; }
  [[nodiscard]] std::uint64_t progress() const { return writer_ ? writer_->progress() : 0; }
  // These two also count what a cancelled snapshot has not freed yet.
  [[nodiscard]] std::size_t memory() const {
    return (writer_ ? writer_->memory() : 0) + (encoder_ ? encoder_->memory() : 0);
  }
  [[nodiscard]] std::size_t flushed_bytes() const { return encoder_ ? encoder_->flushed_bytes() : 0; }

 private:
  void begin(const SnapshotPlan& plan, std::unique_ptr<KeyEncoder> keys, SnapshotWriter writer);
  void schedule(bool has_work);
  void run_round();
  [[nodiscard]] bool may_step(MonoTime now) const;
  [[nodiscard]] bool is_delayed(MonoTime now) const;
  void work_until(MonoTime deadline);
  void drop_encoder();
  void end(Result<void> outcome);

  asio::io_context& loop_;
  Keyspace& keyspace_;
  Snapshots::Owner& owner_;
  Hooks hooks_;
  // The encoder ends before the writer, except after a cancellation, when it still clears its marks.
  std::unique_ptr<SnapshotEncoder> encoder_;
  std::optional<SnapshotWriter> writer_;
  std::shared_ptr<SnapshotPump> pump_;
  std::size_t keys_total_ = 0;
  std::size_t behind_at_ = 0;  // With more memory than this, the snapshot is behind.
  std::int64_t key_delay_ = 0;
  MonoTime begun_{};

  SnapshotShare share_;
  MonoTime seen_turn_{};
  asio::steady_timer timer_;
  // Only the latest scheduled round runs. The handlers hold weak pointers, because they can outlive this
  // object.
  std::shared_ptr<std::uint64_t> round_ = std::make_shared<std::uint64_t>(0);
};

}  // namespace skein
