#include "key_inserter.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "rdb_refusals.h"

namespace skein::rdb {

KeyInserter::KeyInserter(Keyspace* into, std::uint64_t seed, std::function<void(int, const Entry&)> on_entry)
    : on_entry_(std::move(on_entry)) {
  if (into != nullptr) {
    batch_.emplace(*into);
  } else {
    seen_.emplace(seed);
  }
}

void KeyInserter::select(int db) {
  db_ = db;
  if (!batch_ || on_entry_) return;
  reject_duplicate(batch_->flush());
  if (!refusal_) batch_->select(db);
}

void KeyInserter::expect(std::uint64_t keys) {
  if (batch_ && !on_entry_) batch_->expect(keys);
}

std::string_view KeyInserter::keep_key(std::string_view key) {
  char* const kept = static_cast<char*>(keys_.allocate(std::max<std::size_t>(key.size(), 1), 1));
  return {kept, key.copy(kept, key.size())};
}

bool KeyInserter::needs_bytes() const {
  return std::any_of(waiting_.begin(), waiting_.end(),
                     [](const KeyRecord& record) { return !record.is_decoded; });
}

void KeyInserter::begin_decoding() {
  if (waiting_.empty()) return;
  decoding_ = std::exchange(waiting_, std::move(spare_));
  decoder_.begin(decoding_);
}

void KeyInserter::end_decoding() {
  if (decoding_.empty()) return;
  insert_decoded();
  decoder_.finish();
  auto records = std::exchange(decoding_, {});
  const auto damaged = std::find_if(records.begin(), records.end(),
                                    [](const KeyRecord& record) { return record.problem != nullptr; });
  std::optional<Refusal> refusal;
  if (damaged != records.end()) {
    refusal = {damaged->at, refuse_value(*damaged->type, damaged->target.key, damaged->problem)};
    records.erase(damaged, records.end());
  }
  decoded_ = std::move(records);
  // Insertion is normally left for a later call. If a value is corrupt, insert the records before it now, so
  // that an earlier error (a duplicate key) is the one reported. A dry run (no `batch_`) cannot wait either,
  // because it reads the key names that keys_.release() frees.
  if (refusal || !batch_) insert_decoded();
  if (!refusal_) refusal_ = std::move(refusal);
  keys_.release();
}

void KeyInserter::insert_decoded() {
  auto records = std::exchange(decoded_, {});
  for (KeyRecord& record : records) {
    if (refusal_) break;
    if (!record.is_empty) take(record);
  }
  records.clear();
  spare_ = std::move(records);
}

void KeyInserter::insert_all() {
  begin_decoding();
  end_decoding();
  insert_decoded();
}

void KeyInserter::finish() {
  if (batch_) {
    reject_duplicate(batch_->finish());
  } else {
    reject_duplicate(seen_->flush());
  }
}

void KeyInserter::take(KeyRecord& record) {
  // Prefer the entry's copy of the key, because the record's copy may already be freed.
  if (record.losses.any() && !record.is_expired && (record.target.keep || !batch_)) [[unlikely]]
    losses_.add(record.losses, record.target.keep ? record.entry->key() : record.target.key);
  if (record.target.keep && on_entry_) {
    on_entry_(db_, *record.entry);
  } else if (record.target.keep) {
    record.entry->set_access_clock(batch_->db().access_clock(record.use));
    reject_duplicate(batch_->add(std::move(record.entry), record.at));
  } else if (batch_) {
    batch_->skip();
  } else if (!record.is_expired) {
    reject_duplicate(seen_->add(record.target.key, db_, record.at));
  }
  if (!refusal_) ++(record.is_expired ? expired_ : loaded_);
}

void KeyInserter::reject_duplicate(const std::optional<Batch::Duplicate>& duplicate) {
  if (duplicate && !refusal_)
    refusal_ = {duplicate->offset, fmt::format("key {} already exists", show_key(duplicate->key))};
}

void KeyInserter::reject_duplicate(std::optional<std::uint64_t> offset) {
  if (offset && !refusal_) refusal_ = {*offset, "duplicate key"};
}

}  // namespace skein::rdb
