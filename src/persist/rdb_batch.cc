#include "rdb_batch.h"

#include <algorithm>

namespace skein::rdb {

namespace {
// An announcement alone is worth some 2 MiB of buckets, and then eight times the keys that came.
constexpr std::uint64_t kReservedAtOnce = 250'000;
constexpr std::uint64_t kReservedAhead = 8;
}  // namespace

Batch::Batch(Keyspace& keyspace) : keyspace_(keyspace), credit_(kReservedAtOnce) {}

void Batch::select(int db) {
  db_ = &keyspace_.db(db);
  expected_ = skipped_ = 0;
  room_ = &reserved_[db];
}

std::optional<Batch::Duplicate> Batch::add(OwnedEntry entry, std::uint64_t offset) {
  const KeyRef key = db_->ref(entry->key());
  if (keyspace_.context().rules.cluster_mode) db_->prefetch_head(key);
  items_[count_++] = {std::move(entry), key.hash, offset, key.slot};
  return count_ == kSize ? flush() : std::nullopt;
}

// The table grows a little with each batch. It stays sparse until it has its final size, so a split has only
// about one key to rehash.
void Batch::make_room() {
  const std::uint64_t loaded = db_->size() + count_;
  if (loaded == 0 || expected_ <= *room_) return;
  // Assume that the same share of the remaining keys has expired, because shrinking the table would stall.
  const std::uint64_t likely = std::min<std::uint64_t>(expected_, UINT32_MAX) * loaded / (loaded + skipped_);
  const std::uint64_t wanted = std::min(likely, std::max(credit_, loaded * kReservedAhead));
  if (wanted <= *room_) return;
  *room_ = wanted;
  credit_ -= std::min(credit_, *room_);
  db_->reserve(*room_);
}

std::optional<Batch::Duplicate> Batch::flush() {
  make_room();
  const std::size_t count = std::exchange(count_, 0);
  // All at once: what a bucket's page costs to find is waited for together too.
  for (std::size_t i = 0; i < count; ++i) db_->prefetch_bucket({{}, items_[i].hash, items_[i].slot});
  for (std::size_t i = 0; i < count; ++i) {
    Item& item = items_[i];
    const KeyRef key{item.entry->key(), item.hash, item.slot};
    if (db_->load(key, item.entry)) continue;
    Duplicate duplicate{std::string(key.bytes), item.offset};
    for (; i < count; ++i) items_[i].entry.reset();
    return duplicate;
  }
  return std::nullopt;
}

std::optional<Batch::Duplicate> Batch::finish() {
  auto duplicate = flush();
  for (const auto& [db, keys] : reserved_) {
    if (keys > 0) keyspace_.db(db).shrink_to_fit();
  }
  return duplicate;
}

}  // namespace skein::rdb
