#include <skein/persist/snapshot_encoder.h>

#include <algorithm>
#include <functional>
#include <utility>

#include <fmt/format.h>

#include <skein/modules/module_types.h>

#include "rdb_refusals.h"

namespace skein {

namespace {

// The approximate size of a Reader and of its pieces, without their chunks.
constexpr std::size_t kReaderBytes = 512;

bool lies_in(std::string_view inner, std::string_view outer) {
  const std::less_equal<> is_in_order;
  return is_in_order(outer.data(), inner.data()) &&
         is_in_order(inner.data() + inner.size(), outer.data() + outer.size());
}

}  // namespace

SnapshotEncoder::SnapshotEncoder(Keyspace& keyspace, std::unique_ptr<KeyEncoder> keys,
                                 std::span<const Slot> slots, SnapshotSizes sizes)
    : context_(keyspace.context()), keys_(std::move(keys)), sizes_(sizes), is_done_(keys_ == nullptr) {
  if (keys_ != nullptr) pending_.emplace(keyspace, slots, static_cast<PendingKeys::Taker&>(*this));
}

SnapshotEncoder::~SnapshotEncoder() {
  cancel();
  while (!readers_.empty()) skip(readers_.front());
}

void SnapshotEncoder::step() {
  if (readers_.empty()) return walk();
  is_cancelled_ ? skip(readers_.front()) : read(readers_.front());
}

void SnapshotEncoder::walk() {
  // Many buckets at once overlap their cache misses, but large values would make that step too long.
  constexpr std::size_t kMaxBuckets = 32;
  walk_bytes_ = 0;
  if (!is_done_ && pending_ && pending_->walk(walk_buckets_)) {
    const std::size_t buckets = walk_bytes_ < sizes_.step / 2 ? walk_buckets_ + 1 : walk_buckets_ / 2;
    walk_buckets_ = std::clamp<std::size_t>(buckets, 1, kMaxBuckets);
    return;
  }
  is_done_ = true;
  if (is_cancelled_) return;
  cut_chunk();
  if (keys_taken_ != keys_total())
    fail(fmt::format("it has {} keys instead of {}", keys_taken_, keys_total()));
}

bool SnapshotEncoder::is_large(const Entry& entry) const {
  if (const ValueObject* const object = entry.object()) return object->memory() > sizes_.large_value;
  return entry.has_long_value() && entry.type() == ValueType::kString &&
         entry.size() > std::max(sizes_.large_value, Entry::kMaxEmbedded);
}

void SnapshotEncoder::take(int db, Entry& entry) {
  ++keys_taken_;
  if (is_cancelled_ || !has_room(0)) return;
  if (db != db_) cut_chunk();
  db_ = db;
  if (is_large(entry)) return take_large(entry);
  const std::size_t before = keys_->size();
  keys_->encode(entry);
  const std::size_t after = keys_->size();
  walk_bytes_ += after - before;
  if (after >= sizes_.chunk) cut_chunk();
}

bool SnapshotEncoder::has_room(std::size_t bytes) {
  constexpr std::size_t kUnchecked = std::size_t{1} << 20;
  checked_memory_ = std::min(checked_memory_, memory());
  if (memory() + bytes < checked_memory_ + kUnchecked || !has_room_) return true;
  checked_memory_ = memory();
  if (has_room_(bytes)) return true;
  lacks_memory_ = true;
  status_ = Error("there is no memory for the snapshot");
  cancel();
  return false;
}

void SnapshotEncoder::take_large(Entry& entry) {
  const bool is_converted =
      is_module_type(entry.type()) && module_type(module_of(entry.type())).save_memory != nullptr;
  if (is_converted && !has_room(2 * entry.memory())) return;
  cut_chunk();
  Reader reader{.key = std::string(entry.key()), .db = db_};
  pieces_ = &reader.pieces;
  next_piece_ = reader.pieces.end();
  keys_->set_deferral(this);
  keys_->encode(entry);
  keys_->set_deferral(nullptr);
  walk_bytes_ += sizes_.large_value + keys_->size();
  add_piece({.chunk = keys_->take()});
  pieces_ = nullptr;
  // Some values, such as JSON documents, are always encoded whole.
  if (std::ranges::none_of(reader.pieces, [](const Piece& piece) { return piece.parts_left > 0; })) {
    for (Piece& piece : reader.pieces) add_whole(take_chunk_of(piece));
    return;
  }
  reader.value = entry.freeze(frozen_bytes_);
  waiting_bytes_ += kReaderBytes + reader.key.size();
  readers_.push_back(std::move(reader));
}

void SnapshotEncoder::add_piece(Piece piece) {
  if (piece.chunk.bytes.empty() && piece.borrowed.empty() && piece.parts_left == 0) return;
  waiting_bytes_ += pieces_->insert(next_piece_, std::move(piece))->chunk.memory();
}

SnapshotChunk SnapshotEncoder::take_chunk_of(Piece& piece) {
  waiting_bytes_ -= piece.chunk.memory();
  return std::move(piece.chunk);
}

void SnapshotEncoder::defer(std::size_t count, PartDeferral::Write write) {
  add_piece({.chunk = keys_->take()});
  add_piece({.parts_left = count, .write = std::move(write)});
}

void SnapshotEncoder::add_long_string(std::string_view bytes) {
  add_piece({.chunk = keys_->take()});
  if (part_ != nullptr && (lies_in(bytes, part_->name) || lies_in(bytes, part_->bytes)))
    return add_piece({.chunk = {.long_string = bytes.size()}, .borrowed = bytes});
  walk_bytes_ += bytes.size();
  add_copy(bytes, bytes.size());
}

// Adds the last bytes of a long string of size `total`.
void SnapshotEncoder::add_copy(std::string_view bytes, std::size_t total) {
  if (is_cancelled_ || !has_room(bytes.size())) return;
  for (std::size_t at = 0; at < bytes.size(); at += kLongString)
    add_piece({.chunk = {.bytes = std::string(bytes.substr(at, kLongString)), .long_string = total}});
}

// Only the first reader can have borrowed strings, and they come before its next gap.
void SnapshotEncoder::before_frozen_changes(const FrozenValue& value) {
  if (is_cancelled_ || readers_.front().value.get() != &value) return;
  pieces_ = &readers_.front().pieces;
  for (next_piece_ = pieces_->begin(); next_piece_ != pieces_->end() && next_piece_->parts_left == 0;
       ++next_piece_)
    add_copy(std::exchange(next_piece_->borrowed, {}), next_piece_->chunk.long_string);
  pieces_ = nullptr;
}

void SnapshotEncoder::fill_gap(Reader& reader) {
  // A part also counts with this many bytes, so that a step of tiny parts is short too.
  constexpr std::size_t kPartCost = 32;
  pieces_ = &reader.pieces;
  next_piece_ = reader.pieces.begin();
  Piece& gap = *next_piece_;
  std::size_t work = 0;
  bool is_too_long = false;
  const auto write = [&](const ValuePart& part) {
    is_too_long = is_too_long || part.count > gap.parts_left;
    if (is_too_long) return;
    gap.parts_left -= part.count;
    work += kPartCost + part.name.size() + part.bytes.size();
    part_ = &part;
    gap.write(part);
    part_ = nullptr;
  };
  keys_->set_deferral(this);
  for (; gap.parts_left > 0 && work < sizes_.step && !reader.value->is_read(); work += kPartCost)
    reader.value->read_some(sizes_.step, write);
  keys_->set_deferral(nullptr);
  add_piece({.chunk = keys_->take()});
  pieces_ = nullptr;
  const bool has_gaps =
      std::any_of(next_piece_, reader.pieces.end(), [](const Piece& piece) { return piece.parts_left > 0; });
  if (is_too_long || has_gaps == reader.value->is_read())
    fail(fmt::format("the number of elements in key {} is wrong", rdb::show_key(reader.key)));
}

void SnapshotEncoder::read(Reader& reader) {
  cut_chunk();
  is_record_open_ = true;
  if (reader.pieces.front().parts_left > 0) fill_gap(reader);
  if (is_cancelled_) return;
  for (; !reader.pieces.empty() && reader.pieces.front().parts_left == 0; reader.pieces.pop_front()) {
    Piece& piece = reader.pieces.front();
    if (!piece.borrowed.empty()) {
      const std::string_view bytes = piece.borrowed.substr(0, sizes_.chunk);
      piece.borrowed.remove_prefix(bytes.size());
      return add_ready({.bytes = std::string(bytes), .long_string = piece.chunk.long_string}, reader.db);
    }
    add_ready(take_chunk_of(piece), reader.db);
  }
  if (!reader.pieces.empty()) return;
  is_record_open_ = false;
  for (SnapshotChunk& chunk : std::exchange(waiting_, {})) {
    waiting_bytes_ -= chunk.memory();
    const int db = chunk.db;
    add_ready(std::move(chunk), db);
  }
  end_reader();
}

void SnapshotEncoder::skip(Reader& reader) {
  if (reader.value->may_thaw()) return end_reader();
  reader.value->read_some(sizes_.step, [](const ValuePart&) {});
}

void SnapshotEncoder::end_reader() {
  std::unique_ptr<FrozenValue> value = std::move(readers_.front().value);
  waiting_bytes_ -= kReaderBytes + readers_.front().key.size();
  for (const Piece& piece : readers_.front().pieces) waiting_bytes_ -= piece.chunk.memory();
  readers_.pop_front();
  value->thaw();
  if (const std::size_t bytes = value->memory(); bytes > 0) free_later(std::move(value), bytes);
}

void SnapshotEncoder::cut_chunk() {
  if (keys_->size() > 0) add_whole(keys_->take());
}

// Adds a chunk of the keys that are encoded whole.
void SnapshotEncoder::add_whole(SnapshotChunk chunk) {
  if (is_cancelled_) return;
  if (!is_record_open_) return add_ready(std::move(chunk), db_);
  chunk.db = db_;
  waiting_bytes_ += waiting_.emplace_back(std::move(chunk)).memory();
}

void SnapshotEncoder::add_ready(SnapshotChunk chunk, int db) {
  if (chunk.bytes.empty()) return;
  chunk.db = db;
  ready_bytes_ += ready_.emplace_back(std::move(chunk)).memory();
}

std::deque<SnapshotChunk> SnapshotEncoder::take_chunks() {
  ready_bytes_ = 0;
  return std::exchange(ready_, {});
}

void SnapshotEncoder::cancel() {
  if (std::exchange(is_cancelled_, true)) return;
  for (const SnapshotChunk& chunk : waiting_) {
    waiting_bytes_ -= chunk.memory();
    ready_bytes_ += chunk.memory();
  }
  const std::size_t bytes = ready_bytes_;
  using Chunks = std::deque<SnapshotChunk>;
  free_later(std::make_shared<std::pair<Chunks, Chunks>>(take_chunks(), std::exchange(waiting_, {})), bytes);
}

void SnapshotEncoder::free_later(std::shared_ptr<void> data, std::size_t bytes) {
  constexpr std::size_t kFreedAtOnce = 64UL * 1024;
  if (bytes > kFreedAtOnce && context_.owed.collects_discarded) context_.owed.discard(std::move(data), bytes);
}

// Another thread frees the tables, so none of their values may be frozen.
bool SnapshotEncoder::needs_flushed(bool has_pending_keys) {
  while (is_cancelled_ && !readers_.empty()) skip(readers_.front());
  return !is_cancelled_ && (has_pending_keys || !readers_.empty());
}

std::vector<DetachedTables> SnapshotEncoder::release_flushed() {
  return pending_ && readers_.empty() ? pending_->release_flushed() : std::vector<DetachedTables>();
}

void SnapshotEncoder::on_missed_change(std::string_view key) {
  fail(fmt::format("key {} changed before it was encoded", rdb::show_key(key)));
}

void SnapshotEncoder::fail(std::string_view message) {
  if (is_cancelled_) return;
  status_ = Error(fmt::format("the snapshot failed its own check, which is a bug in Skein: {}", message));
  cancel();
}

}  // namespace skein
