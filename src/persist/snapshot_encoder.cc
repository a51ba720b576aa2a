#include <skein/persist/snapshot_encoder.h>

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "rdb_refusals.h"

namespace skein {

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
  if (is_cancelled_) return;
  if (db != db_) cut_chunk();
  db_ = db;
  if (is_large(entry)) return take_large(entry);
  const std::size_t before = keys_->size();
  keys_->encode(entry, nullptr);
  const std::size_t after = keys_->size();
  walk_bytes_ += after - before;
  if (after >= sizes_.chunk) cut_chunk();
}

void SnapshotEncoder::take_large(Entry& entry) {
  cut_chunk();
  Reader& reader = readers_.emplace_back(std::string(entry.key()), db_);
  keys_->encode(entry, this);
  walk_bytes_ += sizes_.large_value + keys_->size();
  // Some values, such as JSON documents, are always encoded whole.
  if (reader.sections.empty()) {
    readers_.pop_back();
    return cut_chunk();
  }
  reader.trailer = keys_->take();
  reader.value = entry.freeze(frozen_bytes_);
  reader.bytes = sizeof reader + reader.key.size() + reader.trailer.memory();
  for (const Section& section : reader.sections) reader.bytes += sizeof section + section.head.memory();
  waiting_bytes_ += reader.bytes;
}

void SnapshotEncoder::defer(std::size_t count, PartDeferral::Write write) {
  if (count > 0) readers_.back().sections.emplace_back(keys_->take(), count, std::move(write));
}

void SnapshotEncoder::read(Reader& reader) {
  // A part also counts with this many bytes, so that a step of tiny parts is short too.
  constexpr std::size_t kPartCost = 32;
  cut_chunk();
  is_record_open_ = true;
  Section& section = reader.sections[reader.section];
  add_ready(std::exchange(section.head, {}), reader.db);
  std::size_t work = 0;
  bool is_too_long = false;
  const auto write = [&](const ValuePart& part) {
    is_too_long = is_too_long || part.count > section.parts_left;
    if (is_too_long) return;
    section.parts_left -= part.count;
    work += kPartCost + part.name.size() + part.bytes.size();
    section.write(part);
  };
  for (; section.parts_left > 0 && work < sizes_.step && !reader.value->is_read(); work += kPartCost)
    reader.value->read_some(sizes_.step, write);
  add_ready(keys_->take(), reader.db);
  if (section.parts_left == 0) ++reader.section;
  const bool is_written = reader.section == reader.sections.size();
  if (is_too_long || is_written != reader.value->is_read())
    return fail(fmt::format("the number of elements in key {} is wrong", rdb::show_key(reader.key)));
  if (!is_written) return;
  add_ready(std::move(reader.trailer), reader.db);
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
  waiting_bytes_ -= readers_.front().bytes;
  readers_.pop_front();
  value->thaw();
  if (const std::size_t bytes = value->memory(); bytes > 0) free_later(std::move(value), bytes);
}

void SnapshotEncoder::cut_chunk() {
  if (keys_->size() == 0) return;
  if (!is_record_open_) return add_ready(keys_->take(), db_);
  SnapshotChunk& chunk = waiting_.emplace_back(keys_->take());
  chunk.db = db_;
  waiting_bytes_ += chunk.memory();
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
