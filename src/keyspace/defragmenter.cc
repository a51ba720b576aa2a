#include <skein/keyspace/defragmenter.h>

#include <skein/keyspace/keyspace.h>

namespace skein {

bool Defragmenter::step(std::uint64_t max_parts) {
  Database& db = keyspace_.db(db_);
  pending_.empty() ? step_keys(db) : step_value(db, max_parts);
  if (cursor_ != 0 || !pending_.empty()) return true;
  db_ = (db_ + 1) % keyspace_.count();
  return db_ != 0;
}

void Defragmenter::restart() {
  db_ = 0;
  cursor_ = 0;
  pending_.clear();
}

void Defragmenter::step_keys(Database& db) {
  cursor_ =
      db.defragment_step(cursor_, statistics_.allocations, [this, &db](const Entry& entry, bool has_moved) {
        if (entry.object() == nullptr) return count_key(has_moved);
        const KeyRef key = db.ref(entry.key());
        pending_.push_back({{{}, key.hash, key.slot}, &entry, has_moved});
      });
}

void Defragmenter::step_value(Database& db, std::uint64_t max_parts) {
  PendingValue& value = pending_.back();
  Relocator& relocator = statistics_.allocations;
  ValueObject* const object = db.object_to_defragment(value.key, value.entry);
  const Relocator before = relocator;
  // Both steps and examined allocations count towards `max_parts`, because a step through an empty part of a
  // value examines no allocation.
  for (std::uint64_t steps = 1; object != nullptr; ++steps) {
    const bool has_more = object->defragment_step(value.cursor, relocator);
    value.has_moved = value.has_moved || relocator.hits != before.hits;
    if (!has_more) break;
    if (steps + (relocator.hits - before.hits) + (relocator.misses - before.misses) >= max_parts) return;
  }
  count_key(value.has_moved);
  pending_.pop_back();
}

}  // namespace skein
