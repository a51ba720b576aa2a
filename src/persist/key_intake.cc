#include "key_intake.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "rdb_refusals.h"

namespace skein::rdb {

KeyIntake::KeyIntake(Keyspace* into, std::uint64_t seed, std::function<void(int, const Entry&)> on_entry)
    : on_entry_(std::move(on_entry)) {
  if (into != nullptr) {
    batch_.emplace(*into);
  } else {
    seen_.emplace(seed);
  }
}

void KeyIntake::select(int db) {
  db_ = db;
  if (!batch_ || on_entry_) return;
  refuse_twice(batch_->flush());
  if (!refusal_) batch_->select(db);
}

void KeyIntake::expect(std::uint64_t keys) {
  if (batch_ && !on_entry_) batch_->expect(keys);
}

std::string_view KeyIntake::keep_key(std::string_view key) {
  char* const kept = static_cast<char*>(keys_.allocate(std::max<std::size_t>(key.size(), 1), 1));
  return {kept, key.copy(kept, key.size())};
}

bool KeyIntake::needs_bytes() const {
  return std::any_of(waiting_.begin(), waiting_.end(),
                     [](const KeyRecord& record) { return !record.is_made; });
}

void KeyIntake::begin_making() {
  if (waiting_.empty()) return;
  making_ = std::exchange(waiting_, std::move(spare_));
  makers_.begin(making_);
}

void KeyIntake::end_making() {
  if (making_.empty()) return;
  place();
  makers_.finish();
  auto records = std::exchange(making_, {});
  const auto damaged = std::find_if(records.begin(), records.end(),
                                    [](const KeyRecord& record) { return record.problem != nullptr; });
  std::optional<Refusal> refusal;
  if (damaged != records.end()) {
    refusal = {damaged->at, refuse_value(*damaged->type, damaged->target.key, damaged->problem)};
    records.erase(damaged, records.end());
  }
  made_ = std::move(records);
  // Process the records now in two cases: a dry run needs the key names, which are freed below, and a
  // duplicate key before a corrupt value must be reported first.
  if (refusal || !batch_) place();
  if (!refusal_) refusal_ = std::move(refusal);
  keys_.release();
}

void KeyIntake::place() {
  auto records = std::exchange(made_, {});
  for (KeyRecord& record : records) {
    if (refusal_) break;
    if (!record.is_empty) take(record);
  }
  records.clear();
  spare_ = std::move(records);
}

void KeyIntake::place_all() {
  begin_making();
  end_making();
  place();
}

void KeyIntake::finish() {
  if (batch_) {
    refuse_twice(batch_->finish());
  } else {
    refuse_twice(seen_->flush());
  }
}

void KeyIntake::take(KeyRecord& record) {
  // Prefer the entry's copy of the key, because the record's copy may already be freed.
  if (record.losses.any() && !record.is_gone && (record.target.keep || !batch_)) [[unlikely]]
    losses_.add(record.losses, record.target.keep ? record.entry->key() : record.target.key);
  if (record.target.keep && on_entry_) {
    on_entry_(db_, *record.entry);
  } else if (record.target.keep) {
    record.entry->set_access_clock(batch_->db().access_clock(record.use));
    refuse_twice(batch_->add(std::move(record.entry), record.at));
  } else if (!batch_ && !record.is_gone) {
    refuse_twice(seen_->add(record.target.key, db_, record.at));
  }
  if (!refusal_) ++(record.is_gone ? expired_ : loaded_);
}

void KeyIntake::refuse_twice(const std::optional<Batch::Duplicate>& duplicate) {
  if (duplicate && !refusal_)
    refusal_ = {duplicate->offset, fmt::format("key {} already exists", show_key(duplicate->key))};
}

void KeyIntake::refuse_twice(std::optional<std::uint64_t> offset) {
  if (offset && !refusal_) refusal_ = {*offset, "duplicate key"};
}

}  // namespace skein::rdb
