#include <skein/keyspace/pending_keys.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include <skein/base/memory.h>

namespace skein {

PendingKeys::PendingKeys(Keyspace& keyspace, std::span<const Slot> slots, Taker& taker)
    : keyspace_(keyspace), taker_(taker) {
  SKEIN_ASSERT(keyspace.context().observer == nullptr);
  keyspace.context().observer = this;
  for (int db = 0; db < (slots.empty() ? keyspace.count() : 1); ++db)
    total_ += keyspace.db(db).tables_.mark_pending(db, slots);
}

PendingKeys::~PendingKeys() {
  for (int db = 0; db < keyspace_.count(); ++db) keyspace_.db(db).tables_.clear_pending();
  keyspace_.context().observer = nullptr;
}

// Flushed tables come first, so that their memory is freed early.
TableSet* PendingKeys::find_pending_tables() {
  for (DetachedTables& flushed : flushed_) {
    if (flushed.tables_.has_pending()) return &flushed.tables_;
  }
  // SWAPDB can move pending keys to a database that the walk has passed.
  for (int tried = 0; tried < keyspace_.count(); ++tried, walked_db_ = (walked_db_ + 1) % keyspace_.count()) {
    if (TableSet& tables = keyspace_.db(walked_db_).tables_; tables.has_pending()) return &tables;
  }
  return nullptr;
}

bool PendingKeys::walk(std::size_t buckets) {
  TableSet* const tables = find_pending_tables();
  if (tables == nullptr) return false;
  tables->walk_pending(buckets, [&](Entry& entry) { taker_.take(tables->pending_database(), entry); });
  return true;
}

void PendingKeys::before_key_changes(int db, const KeyRef& key) {
  Database& database = keyspace_.db(db);
  TableSet& tables = database.tables_;
  const auto place = database.place(key);
  if (!place) return;
  Entry& entry = *place.get();
  if (tables.take_pending(key.slot.value, place)) return taker_.take(tables.pending_database(), entry);
  if (const ValueObject* const value = entry.object(); value != nullptr && value->frozen() != nullptr)
    taker_.before_frozen_changes(*value->frozen());
}

bool PendingKeys::take_flushed(DetachedTables& tables) {
  if (!taker_.needs_flushed(tables.tables_.has_pending())) return false;
  // Measuring many keys would take too long, so they count as all the memory that is allocated now.
  constexpr std::size_t kMeasuredKeys = 10'000;
  flushed_bytes_ = tables.keys() <= kMeasuredKeys ? flushed_bytes_ + tables.memory()
                                                  : std::max(flushed_bytes_, allocated_bytes());
  flushed_.push_back(std::move(tables));
  return true;
}

std::vector<DetachedTables> PendingKeys::release_flushed() {
  std::vector<DetachedTables> released;
  for (; !flushed_.empty() && !taker_.needs_flushed(flushed_.front().tables_.has_pending());
       flushed_.pop_front())
    released.push_back(std::move(flushed_.front()));
  if (flushed_.empty()) flushed_bytes_ = 0;
  return released;
}

}  // namespace skein
