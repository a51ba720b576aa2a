#include <skein/keyspace/hash_entry.h>

#include <algorithm>
#include <memory>

namespace skein {

using packed::Listpack;
using packed::SearchValue;

void HashEditor::unpack() {
  auto table = std::make_unique<FieldTable>(rules_.hash_seed);
  HashView(*entry_).each_with_expiry(
      [&](std::string_view field, std::string_view value, std::optional<UnixMillis> expiry) {
        table->put(field, value, expiry);
      });
  entry_ = Entry::assign_object(entry_, Encoding::kHashTable, std::move(table), true);
  relabel_table();
}

void HashEditor::relabel_table() {
  entry_->relabel(table()->expiries() != nullptr ? Encoding::kExpiringHashTable : Encoding::kHashTable);
}

void HashEditor::store_times(std::size_t listpack, std::span<const packed::FieldTime> times) {
  const Encoding encoding = times.empty() ? Encoding::kPackedHash : Encoding::kExpiringPackedHash;
  const std::size_t size = listpack + packed::FieldTimes::bytes_for(times.size());
  entry_ = Entry::resize(entry_, encoding, size, Entry::Room::kTight);
  packed::FieldTimes::write(entry_->mutable_bytes(), listpack, times);
}

void HashEditor::set_time(std::size_t offset, std::optional<UnixMillis> expiry) {
  if (!expiry && !entry_->has_expiring_fields()) return;
  const HashView hash(*entry_);
  if (const std::size_t count = hash.times_.size();
      expiry && count > 0 && hash.times_.at(count - 1).offset < offset) {
    const std::size_t size = packed_bytes(*entry_).size();
    entry_ = Entry::resize(entry_, Encoding::kExpiringPackedHash, size + packed::FieldTimes::kRecordBytes,
                           Entry::Room::kTight);
    return packed::FieldTimes::append(entry_->mutable_bytes(), size, {offset, *expiry});
  }
  auto times = hash.times_.all();
  auto at = std::find_if(times.begin(), times.end(), [&](const auto& time) { return time.offset >= offset; });
  if (at != times.end() && at->offset == offset) at = times.erase(at);
  if (expiry) times.insert(at, {offset, *expiry});
  store_times(hash.list_.bytes().size(), times);
}

void HashEditor::splice_with_times(const packed::Splice& change, std::size_t field) {
  const HashView hash(*entry_);
  const std::size_t listpack = change.size_after(hash.list_.bytes().size());
  auto times = hash.times_.all();
  std::erase_if(times, [&](const auto& time) { return time.offset == field; });
  for (auto& time : times) {
    if (time.offset > change.at) time.offset = change.size_after(time.offset);
  }
  entry_ = splice(entry_, change);
  store_times(listpack, times);
}

bool HashEditor::set_expiry(std::string_view field, std::optional<UnixMillis> expiry) {
  if (entry_ == nullptr) return false;
  if (expiry) expiry = std::clamp(*expiry, UnixMillis{1}, kLatestFieldExpiry);
  if (table() != nullptr) {
    const auto found = table()->find(field);
    if (found && found->expiry() != expiry) table()->put(field, found->value, expiry);
    relabel_table();
    return found.has_value();
  }
  const Listpack list = this->list();
  std::size_t at = next_field_ != 0 ? list.find(next_field_, SearchValue(field), 2) : list.end();
  if (at == list.end()) at = list.find(list.begin(), SearchValue(field), 2);
  if (at == list.end()) return false;
  next_field_ = list.next(list.next(at));
  set_time(at, expiry);
  return true;
}

bool HashEditor::put(std::string_view field, std::string_view value) {
  if (entry_ == nullptr) {
    entry_ = Entry::create(key_, Encoding::kPackedHash, packed::empty_listpack(), std::nullopt);
  }
  const bool is_short = std::max(field.size(), value.size()) <= rules_.hash_value;
  if (table() == nullptr && !(is_short && listpack_can_grow(*entry_, field.size() + value.size()))) unpack();
  if (table() != nullptr) {
    const bool is_new = table()->put(field, value);
    if (entry_->has_expiring_fields()) relabel_table();
    return is_new;
  }

  const Listpack list = this->list();
  packed_.clear();
  const std::size_t at = list.find(list.begin(), SearchValue(field), 2);
  if (at != list.end()) {
    const std::size_t old = list.next(at);
    packed::append_element(packed_, value);
    splice_list({.at = old, .removed = list.next(old) - old, .inserted = packed_}, at);
    return false;
  }
  if (list.count() / 2 >= rules_.hash_entries) {
    unpack();
    return table()->put(field, value);
  }
  packed::append_element(packed_, field);
  packed::append_element(packed_, value);
  splice_list({.at = list.end(), .inserted = packed_, .elements = 2}, list.end());
  return true;
}

std::size_t HashEditor::put_new(std::span<const std::string_view> pairs) {
  constexpr std::size_t kMaxBatch = 32;  // The batch is small because the duplicate check is quadratic.
  if (entry_ != nullptr && entry_->encoding() != Encoding::kPackedHash) return 0;
  const std::string none = packed::empty_listpack();
  const Listpack list(entry_ != nullptr ? packed_bytes(*entry_) : none);
  const std::size_t batch =
      std::min(kMaxBatch, rules_.hash_entries - std::min(rules_.hash_entries, list.count() / 2));
  packed_.clear();
  std::size_t count = 0;
  for (; count < std::min(batch, pairs.size() / 2); ++count) {
    const std::string_view field = pairs[2 * count];
    const std::string_view value = pairs[2 * count + 1];
    bool is_new =
        std::max(field.size(), value.size()) <= rules_.hash_value &&
        list.bytes().size() + packed_.size() + field.size() + value.size() < packed::kMaxListpackBytes / 2 &&
        (entry_ == nullptr || list.find(list.begin(), SearchValue(field), 2) == list.end());
    for (std::size_t i = 0; i < count && is_new; ++i) is_new = pairs[2 * i] != field;
    if (!is_new) break;
    packed::append_element(packed_, field);
    packed::append_element(packed_, value);
  }
  if (count > 0)
    entry_ = insert_elements(key_, entry_, Encoding::kPackedHash, list.end(), packed_, 2 * count);
  return count;
}

std::size_t HashEditor::put_all(std::span<const std::string_view> pairs) {
  std::size_t added = pairs.size() > 2 ? put_new(pairs) : 0;
  for (std::size_t i = 2 * added; i < pairs.size(); i += 2) added += put(pairs[i], pairs[i + 1]) ? 1 : 0;
  return added;
}

bool HashEditor::erase(std::string_view field) {
  if (entry_ == nullptr) return false;
  if (table() != nullptr) {
    const bool was_there = table()->erase(field);
    if (entry_->has_expiring_fields()) relabel_table();
    return was_there;
  }
  const Listpack list = this->list();
  const std::size_t at = list.find(list.begin(), SearchValue(field), 2);
  if (at == list.end()) return false;
  splice_list({.at = at, .removed = list.next(list.next(at)) - at, .elements = -2}, at);
  return true;
}

Entry* create_hash(std::string_view key, std::string_view listpack, std::optional<UnixMillis> expiry,
                   const ValueRules& rules) {
  Entry* entry = Entry::create(key, Encoding::kPackedHash, listpack, expiry);
  bool fits = true;
  const HashView hash(*entry);
  hash.each([&](std::string_view field, std::string_view value) {
    fits = fits && std::max(field.size(), value.size()) <= rules.hash_value;
  });
  if (fits && hash.size() <= rules.hash_entries) return entry;
  auto table = std::make_unique<FieldTable>(rules.hash_seed);
  hash.each([&](std::string_view field, std::string_view value) { table->put(field, value); });
  return Entry::assign_object(entry, Encoding::kHashTable, std::move(table), true);
}

void digest_hash(const Entry& entry, ValueDigest& digest) {
  HashView(entry).each_with_expiry(
      [&](std::string_view field, std::string_view value, std::optional<UnixMillis> expiry) {
        expiry ? digest.add_expiring_field(field, value) : digest.add_element({field, value});
      });
}

}  // namespace skein
