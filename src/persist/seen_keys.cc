#include "seen_keys.h"

#include <algorithm>
#include <utility>

#include <skein/keyspace/database.h>

namespace skein::rdb {

std::optional<std::uint64_t> SeenKeys::add(std::string_view key, int db, std::uint64_t offset) {
  // Not a seed for each database: what a short key and a seed have in common cancels out, and other keys
  // under another seed get the same hash.
  constexpr std::uint64_t kApart = 0x9e3779b97f4a7c15;
  const std::uint64_t hash = hash_key(key, seed_) + static_cast<std::uint64_t>(db) * kApart;
  items_[count_++] = {std::max<std::uint64_t>(hash, 1), offset};
  return count_ == kBatch ? flush() : std::nullopt;
}

std::optional<std::uint64_t> SeenKeys::flush() {
  const std::size_t count = std::exchange(count_, 0);
  // All at once, so that they are waited for together.
  for (std::size_t i = 0; i < count; ++i) tables_[items_[i].hash % kTables].prefetch(items_[i].hash);
  for (std::size_t i = 0; i < count; ++i) {
    if (!tables_[items_[i].hash % kTables].insert(items_[i].hash)) return items_[i].offset;
  }
  return std::nullopt;
}

bool SeenKeys::Table::insert(std::uint64_t hash) {
  if (used_ >= slots_.size() / 4 * 3) grow();
  return place(hash);
}

bool SeenKeys::Table::place(std::uint64_t hash) {
  std::size_t at = home_of(hash);
  for (; slots_[at] != 0; at = (at + 1) & (slots_.size() - 1)) {
    if (slots_[at] == hash) return false;
  }
  slots_[at] = hash;
  ++used_;
  return true;
}

void SeenKeys::Table::grow() {
  const std::vector<std::uint64_t> before =
      std::exchange(slots_, std::vector<std::uint64_t>(std::size_t{1} << ++bits_));
  used_ = 0;
  for (const std::uint64_t hash : before) {
    if (hash != 0) place(hash);
  }
}

}  // namespace skein::rdb
