#include <skein/keyspace/hash_entry.h>

#include <algorithm>
#include <bitset>
#include <memory>

#include <skein/base/hash.h>
#include <skein/keyspace/values/prefetch.h>

namespace skein {

using packed::Listpack;
using packed::SearchValue;

namespace {

// A Bloom filter with one hash function, which saves most searches for fields that are new.
class FieldFilter {
 public:
  // Adds the field, and returns false if it was certainly not added before.
  bool add(std::string_view field) {
    const std::size_t bit = hash_key(field, 0) % bits_.size();
    const bool was_set = bits_[bit];
    bits_[bit] = true;
    return was_set;
  }

 private:
  std::bitset<8192> bits_;
};

// Returns whether a hash of this size stays packed although it has a long element, as most job records do. A
// changed hash-max-listpack-value is a strict limit.
bool fits_wide_hash(const ValueRules& rules, std::size_t fields, std::size_t bytes) {
  constexpr std::size_t kMaxFields = 32;
  constexpr std::size_t kMaxBytes = 2048;
  return rules.hash_value == ValueRules{}.hash_value && fields <= std::min(kMaxFields, rules.hash_entries) &&
         bytes <= kMaxBytes;
}

}  // namespace

bool NameCoder::append(std::string& elements, std::string_view key, std::string_view name) {
  if (SearchValue(name).is_number()) {
    if (is_coded_) return false;
    has_numeric_name_ = true;
  }
  const int id = has_numeric_name_ ? packed::kNoFieldName : packed::use_field_name(name, key);
  if (id != packed::kNoFieldName && !is_coded_) {
    has_numeric_name_ = stored_ && packed::has_numeric_name(*stored_);
    is_coded_ = !has_numeric_name_;
  }
  if (id != packed::kNoFieldName && is_coded_) {
    packed::append_element(elements, std::int64_t{id});
  } else {
    packed::append_element(elements, name);
  }
  return true;
}

std::size_t HashEditor::locate(const Listpack& list, std::string_view field) const {
  std::size_t at = HashView::locate(list, is_coded(), last_field_, field);
  if (at == list.end() && last_field_ != list.begin()) {
    const Listpack skipped(list.bytes().substr(0, last_field_ + 1));
    at = HashView::locate(skipped, is_coded(), skipped.begin(), field);
    if (at == skipped.end()) return list.end();
  }
  return at == list.end() ? at : last_field_ = at;
}

// The limit counts the bytes of the plain listpack, so that the dictionary does not change any reply.
bool HashEditor::fits_wide(std::size_t fields, std::ptrdiff_t growth) const {
  const auto fits = [&](std::size_t bytes) {
    return fits_wide_hash(rules_, fields,
                          static_cast<std::size_t>(static_cast<std::ptrdiff_t>(bytes) + growth));
  };
  if (entry_ == nullptr) return fits(packed::kEmptyListpack);
  const Listpack list = this->list();
  if (!is_coded()) return fits(list.bytes().size());
  return fits(list.bytes().size() + list.count() / 2 * packed::kLongestFieldName) ||
         fits(packed::decoded_size(list));
}

void HashEditor::decode_names() {
  std::string elements;
  std::vector<packed::FieldTime> times;
  HashView(*entry_).each_with_expiry(
      [&](std::string_view field, std::string_view value, std::optional<UnixMillis> expiry) {
        if (expiry) times.push_back({packed::kListpackHeader + elements.size(), *expiry});
        packed::append_element(elements, field);
        packed::append_element(elements, value);
      });
  std::string bytes = packed::make_listpack(elements, list().count());
  packed::FieldTimes::append(bytes, times);
  entry_ = Entry::assign(entry_, with_coded_names(entry_->encoding(), false), bytes, true);
  last_field_ = packed::kListpackHeader;
}

std::optional<std::string_view> HashEditor::find(std::string_view field, HashView::Scratch& scratch) const {
  if (entry_ == nullptr) return std::nullopt;
  const HashView hash(*entry_);
  return hash.is_packed() ? hash.value_at(locate(hash.list_, field), scratch) : hash.find(field, scratch);
}

std::optional<UnixMillis> HashEditor::expiry_of(std::string_view field) const {
  if (entry_ == nullptr || !entry_->has_expiring_fields()) return std::nullopt;
  const HashView hash(*entry_);
  return hash.is_packed() ? hash.times_.find(locate(hash.list_, field)) : hash.expiry_of(field);
}

void HashEditor::unpack() {
  auto table = std::make_unique<FieldTable>(rules_.hash_seed);
  table->reserve(list().count() / 2 + incoming_);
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

void HashEditor::set_time(std::size_t offset, std::optional<UnixMillis> expiry) {
  if (!expiry && !entry_->has_expiring_fields()) return;
  const std::string_view bytes = packed_bytes(*entry_);
  const packed::FieldTimes times(bytes);
  const std::size_t index = times.lower_bound(offset);
  const bool had_time = index < times.size() && times.at(index).offset == offset;
  if (!expiry && !had_time) return;
  const std::size_t timed = times.size() - (had_time ? 1 : 0) + (expiry ? 1 : 0);
  const std::size_t size = bytes.size() - times.bytes() + packed::FieldTimes::bytes_for(timed);
  const Encoding encoding =
      with_coded_names(timed == 0 ? Encoding::kPackedHash : Encoding::kExpiringPackedHash, is_coded());
  if (size > bytes.size()) entry_ = Entry::resize(entry_, encoding, size, Entry::Room::kTight);
  packed::FieldTimes::replace(entry_->mutable_bytes(), bytes.size(), index, had_time,
                              expiry ? std::optional(packed::FieldTime{offset, *expiry}) : std::nullopt);
  if (size < bytes.size()) entry_ = Entry::resize(entry_, encoding, size, Entry::Room::kTight);
}

void HashEditor::splice_list(const packed::Splice& change) {
  const std::size_t times =
      entry_->has_expiring_fields() ? packed::FieldTimes(packed_bytes(*entry_)).bytes() : 0;
  entry_ = splice(entry_, change);
  if (times == 0) return;
  const std::size_t size = packed_bytes(*entry_).size();
  packed::FieldTimes::after_splice(entry_->mutable_bytes(), size, size - times, change);
}

bool HashEditor::set_expiry(std::string_view field, std::optional<UnixMillis> expiry) {
  if (entry_ == nullptr) return false;
  if (expiry) expiry = std::clamp(*expiry, UnixMillis{1}, kLatestFieldExpiry);
  if (expiry && is_wide()) unpack();
  if (table() != nullptr) {
    const auto found = table()->find(field);
    if (found && found->expiry() != expiry) table()->put(field, found->value, expiry);
    relabel_table();
    return found.has_value();
  }
  const Listpack list = this->list();
  const std::size_t at = locate(list, field);
  if (at == list.end()) return false;
  set_time(at, expiry);
  return true;
}

bool HashEditor::put(std::string_view field, std::string_view value, std::optional<UnixMillis> expiry) {
  if (expiry) expiry = std::clamp(*expiry, UnixMillis{1}, kLatestFieldExpiry);
  if (entry_ == nullptr) {
    entry_ = Entry::create(key_, Encoding::kPackedHash, packed::empty_listpack(), std::nullopt);
  }
  if (table() == nullptr && listpack_can_grow(*entry_, field.size() + value.size())) {
    const Listpack list = this->list();
    const std::size_t at = locate(list, field);
    const bool is_new = at == list.end();
    const std::size_t from = is_new ? at : list.next(at);
    const std::size_t removed = is_new ? 0 : list.next(from) - from;
    const bool needs_wide = is_wide() || std::max(field.size(), value.size()) > rules_.hash_value;
    const auto may_be_wide = [&] {
      const std::size_t fields = std::max(list.count() / 2 + (is_new ? 1 : 0), incoming_);
      const auto growth = static_cast<std::ptrdiff_t>((is_new ? field.size() : 0) + value.size() - removed);
      return !expiry && !entry_->has_expiring_fields() && fits_wide(fields, growth);
    };
    if (needs_wide ? may_be_wide() : !is_new || list.count() / 2 < rules_.hash_entries) {
      packed_.clear();
      NameCoder names(list, is_coded());
      if (is_new && !names.append(packed_, key_, field)) {
        decode_names();
        return put(field, value, expiry);
      }
      packed::append_element(packed_, value);
      splice_list({.at = from, .removed = removed, .inserted = packed_, .elements = is_new ? 2 : 0});
      entry_->relabel(
          with_coded_names(needs_wide ? Encoding::kWideHash : entry_->encoding(), names.is_coded()));
      set_time(at, expiry);
      return is_new;
    }
  }
  if (table() == nullptr) unpack();
  const bool is_new = table()->put(field, value, expiry);
  if (expiry || entry_->has_expiring_fields()) relabel_table();
  return is_new;
}

std::size_t HashEditor::put_new(std::span<const std::string_view> pairs) {
  // After this many new fields, it pays to add the stored fields to the filter instead of searching them.
  constexpr std::size_t kSearches = 4;
  if (entry_ != nullptr && (table() != nullptr || entry_->has_expiring_fields())) return 0;
  bool is_wide = entry_ != nullptr && this->is_wide();
  const std::string none = packed::empty_listpack();
  const Listpack list(entry_ != nullptr ? packed_bytes(*entry_) : none);
  const std::size_t batch =
      std::min(pairs.size() / 2, rules_.hash_entries - std::min(rules_.hash_entries, list.count() / 2));
  packed_.clear();
  NameCoder names(list, entry_ != nullptr && is_coded());
  FieldFilter filter;
  std::size_t count = 0;
  std::size_t saved = 0;  // The number of bytes by which coding has shortened `packed_`.
  for (; count < batch; ++count) {
    if (count == kSearches && entry_ != nullptr)
      HashView(*entry_).each([&](std::string_view name, std::string_view) { filter.add(name); });
    const std::string_view field = pairs[2 * count];
    const std::string_view value = pairs[2 * count + 1];
    const std::size_t growth = packed_.size() + saved + field.size() + value.size();
    const bool needs_wide = is_wide || std::max(field.size(), value.size()) > rules_.hash_value;
    if (needs_wide ? !fits_wide((list.count() + pairs.size()) / 2, static_cast<std::ptrdiff_t>(growth))
                   : list.bytes().size() + growth >= packed::kMaxListpackBytes / 2)
      break;
    if (filter.add(field) || count < kSearches) {
      bool is_new = list.empty() || locate(list, field) == list.end();
      for (std::size_t i = 0; i < count && is_new; ++i) is_new = pairs[2 * i] != field;
      if (!is_new) break;
    }
    const std::size_t before = packed_.size();
    if (!names.append(packed_, key_, field)) break;
    if (names.is_coded()) saved += field.size() + 2 - std::min(packed_.size() - before, field.size() + 2);
    packed::append_element(packed_, value);
    is_wide = needs_wide;
  }
  if (count == 0) return 0;
  entry_ = insert_elements(key_, entry_, Encoding::kPackedHash, list.end(), packed_, 2 * count);
  entry_->relabel(with_coded_names(is_wide ? Encoding::kWideHash : Encoding::kPackedHash, names.is_coded()));
  return count;
}

std::size_t HashEditor::put_all(std::span<const std::string_view> pairs, std::optional<UnixMillis> expiry) {
  if (pairs.size() == 2) return put(pairs[0], pairs[1], expiry) ? 1 : 0;
  std::size_t added = put_new(pairs);
  for (std::size_t i = 0; expiry && i < added; ++i) set_expiry(pairs[2 * i], expiry);
  pairs = pairs.subspan(2 * added);
  if (pairs.empty()) return added;
  const FieldTable* const old_table = entry_ != nullptr ? table() : nullptr;
  incoming_ = pairs.size() / 2;
  each_prefetched(
      old_table, pairs.size() / 2, [&](std::size_t i) { return pairs[2 * i]; },
      [&](std::size_t i) {
        added += put(pairs[2 * i], pairs[2 * i + 1], expiry) ? 1 : 0;
        --incoming_;
      });
  // The new table is too large if many fields were repeated.
  if (table() != old_table) table()->shrink_to_fit();
  return added;
}

std::size_t HashEditor::erase_all(std::span<const std::string_view> fields) {
  if (entry_ == nullptr) return 0;
  std::size_t removed = 0;
  each_prefetched(
      table(), fields.size(), [&](std::size_t i) { return fields[i]; },
      [&](std::size_t i) { removed += erase(fields[i]) ? 1 : 0; });
  return removed;
}

bool HashEditor::erase(std::string_view field) {
  if (entry_ == nullptr) return false;
  if (table() != nullptr) {
    const bool was_there = table()->erase(field);
    if (entry_->has_expiring_fields()) relabel_table();
    return was_there;
  }
  const Listpack list = this->list();
  const std::size_t at = locate(list, field);
  if (at == list.end()) return false;
  const packed::Splice change{.at = at, .removed = list.next(list.next(at)) - at, .elements = -2};
  set_time(at, std::nullopt);
  splice_list(change);
  return true;
}

Entry* create_hash(std::string_view key, std::string_view listpack, std::optional<UnixMillis> expiry,
                   const ValueRules& rules) {
  const Listpack list(listpack);
  const std::size_t fields = list.count() / 2;
  packed::Element::Scratch scratch;
  bool fits = fields <= rules.hash_entries;
  // An element's encoded size usually decides, because text takes at least two more bytes there. A number can
  // be longer as text.
  const std::size_t surely_fitting = rules.hash_value >= scratch.size() ? rules.hash_value : 0;
  for (std::size_t at = list.begin(), next = 0; fits && at != list.end(); at = next) {
    next = list.next(at);
    fits = next - at <= surely_fitting || list.at(at).bytes(scratch).size() <= rules.hash_value;
  }
  if (fits || fits_wide_hash(rules, fields, listpack.size())) {
    std::string storage;
    const std::string_view coded = packed::code_names(list, key, storage);
    const Encoding encoding =
        with_coded_names(fits ? Encoding::kPackedHash : Encoding::kWideHash, !coded.empty());
    return Entry::create(key, encoding, coded.empty() ? listpack : coded, expiry);
  }
  auto table = std::make_unique<FieldTable>(rules.hash_seed);
  packed::Element::Scratch values;
  for (std::size_t at = list.begin(); at != list.end(); at = list.next(list.next(at)))
    table->put(list.at(at).bytes(scratch), list.at(list.next(at)).bytes(values));
  return Entry::create_object(key, Encoding::kHashTable, std::move(table), expiry);
}

void digest_hash(const Entry& entry, ValueDigest& digest) {
  HashView(entry).each_with_expiry(
      [&](std::string_view field, std::string_view value, std::optional<UnixMillis> expiry) {
        expiry ? digest.add_expiring_field(field, value) : digest.add_element({field, value});
      });
}

}  // namespace skein
