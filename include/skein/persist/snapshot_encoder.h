// Encodes the keys as they are at its construction, in small steps between which commands may change them.
//
// A key is encoded exactly once: when the walk reaches it, or just before it changes. A large value is frozen
// instead, and its parts are encoded in later steps. This class does no I/O and reads no clock. See
// src/persist/README.md#background-snapshots.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <skein/base/result.h>
#include <skein/keyspace/pending_keys.h>
#include <skein/persist/snapshot_format.h>

namespace skein {

// Tests lower these sizes.
struct SnapshotSizes {
  std::size_t large_value = 8UL * 1024;  // A larger value is encoded in parts.
  std::size_t step = 32UL * 1024;        // A step encodes about this much.
  std::size_t chunk = 128UL * 1024;
};

class SnapshotEncoder final : private PendingKeys::Taker, private PartDeferral {
 public:
  // If there are slots, only their keys are encoded. If `keys` is null, none are.
  SnapshotEncoder(Keyspace& keyspace, std::unique_ptr<KeyEncoder> keys, std::span<const Slot> slots = {},
                  SnapshotSizes sizes = {});
  SnapshotEncoder(const SnapshotEncoder&) = delete;
  SnapshotEncoder& operator=(const SnapshotEncoder&) = delete;
  // Clears the remaining marks at once. Steps after cancel() do that without a stall.
  ~SnapshotEncoder() override;

  // One command can change many keys, so the encoder itself asks whether the process can grow by `bytes`
  // before it keeps much more. If not, it cancels itself, and lacks_memory() is true.
  void limit_memory(std::function<bool(std::size_t bytes)> has_room) { has_room_ = std::move(has_room); }
  [[nodiscard]] bool lacks_memory() const { return lacks_memory_; }

  // Works for some tens of microseconds. Must not be called in the middle of a command.
  void step();
  // Returns true if no step is left. Unless there is an error, the chunks then hold all keys.
  [[nodiscard]] bool is_done() const { return is_done_; }
  // Returns an error if a check has failed. The chunks must then be discarded.
  [[nodiscard]] const Result<void>& status() const { return status_; }
  // Stops encoding, and frees the chunks. Further steps only clear the marks.
  void cancel();

  // Returns the chunks that can be written now, in order.
  [[nodiscard]] std::deque<SnapshotChunk> take_chunks();
  [[nodiscard]] std::size_t ready_bytes() const { return ready_bytes_; }
  // Returns the flushed tables that are no longer needed, for the caller to free.
  [[nodiscard]] std::vector<DetachedTables> release_flushed();

  [[nodiscard]] std::size_t keys_total() const { return pending_ ? pending_->total() : 0; }
  [[nodiscard]] std::size_t keys_taken() const { return keys_taken_; }
  // Returns the size of the chunks, saved parts and inherited values.
  [[nodiscard]] std::size_t memory() const { return ready_bytes_ + waiting_bytes_ + frozen_bytes_; }
  // Returns an upper bound for the size of the flushed tables that are kept.
  [[nodiscard]] std::size_t flushed_bytes() const { return pending_ ? pending_->flushed_bytes() : 0; }

 private:
  // A piece of a frozen value's record. It is one of these three.
  struct Piece {
    SnapshotChunk chunk{};
    // The rest of a long string, which still lies in the value. `chunk` has only its `long_string`.
    std::string_view borrowed{};
    // A gap for this many parts.
    std::size_t parts_left = 0;
    PartDeferral::Write write{};
  };
  // The unfinished record of a frozen value.
  struct Reader {
    std::string key;
    int db = 0;
    std::list<Piece> pieces{};
    std::unique_ptr<FrozenValue> value{};
  };

  void take(int db, Entry& entry) override;
  bool needs_flushed(bool has_pending_keys) override;
  void before_frozen_changes(const FrozenValue& value) override;
  void on_missed_change(std::string_view key) override;
  void defer(std::size_t count, PartDeferral::Write write) override;
  void add_long_string(std::string_view bytes) override;

  [[nodiscard]] bool is_large(const Entry& entry) const;
  void take_large(Entry& entry);
  void walk();
  void read(Reader& reader);
  void fill_gap(Reader& reader);
  void add_piece(Piece piece);
  void add_copy(std::string_view bytes, std::size_t total);
  [[nodiscard]] SnapshotChunk take_chunk_of(Piece& piece);
  [[nodiscard]] bool has_room(std::size_t bytes);
  void skip(Reader& reader);
  void end_reader();
  void cut_chunk();
  void add_whole(SnapshotChunk chunk);
  void add_ready(SnapshotChunk chunk, int db);
  void free_later(std::shared_ptr<void> data, std::size_t bytes);
  void fail(std::string_view message);

  KeyspaceContext& context_;
  std::unique_ptr<KeyEncoder> keys_;
  SnapshotSizes sizes_;
  Result<void> status_;
  bool is_cancelled_ = false;
  bool is_done_ = false;
  std::function<bool(std::size_t)> has_room_;
  std::size_t checked_memory_ = 0;
  bool lacks_memory_ = false;
  std::size_t keys_taken_ = 0;
  std::size_t walk_buckets_ = 1;
  std::size_t walk_bytes_ = 0;

  int db_ = 0;  // The database of the keys in `keys_`.
  std::deque<SnapshotChunk> ready_;
  // A record must be contiguous, so other keys wait while the first reader has written a part of its own.
  bool is_record_open_ = false;
  std::deque<SnapshotChunk> waiting_;
  std::deque<Reader> readers_;
  // New pieces go before `next_piece_` in `pieces_`. `part_` is the part that is being encoded, if any.
  std::list<Piece>* pieces_ = nullptr;
  std::list<Piece>::iterator next_piece_;
  const ValuePart* part_ = nullptr;
  std::size_t ready_bytes_ = 0;
  std::size_t waiting_bytes_ = 0;
  std::size_t frozen_bytes_ = 0;
  std::optional<PendingKeys> pending_;
};

}  // namespace skein
