// Reads and edits hash values. A small hash is a listpack of alternating fields and values, whose names may
// be coded (see packed/field_names.h). A large one is a FieldTable.
//
// The editor changes only the Entry. The caller stores it in the database and sends notifications (see
// Database::alter).
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include <skein/keyspace/entry.h>
#include <skein/keyspace/packed/field_names.h>
#include <skein/keyspace/packed/field_times.h>
#include <skein/keyspace/packed_entry.h>
#include <skein/keyspace/value_rules.h>
#include <skein/keyspace/values/field_table.h>

namespace skein {

// The latest field expiry time that Redis supports, which is in the year 4199.
inline constexpr UnixMillis kLatestFieldExpiry{(std::int64_t{1} << 46) - 1};

// Read-only access to a hash. Returned strings are valid until the hash changes, and may point into the
// caller's Scratch buffer.
class HashView {
 public:
  using Scratch = packed::Element::Scratch;
  using Visited = std::tuple<std::string_view, std::string_view>;  // The arguments that visitors receive.

  // Fields that expire before `expired_before` are hidden: the view treats them as missing.
  [[gnu::always_inline]] explicit HashView(const Entry& entry, UnixMillis expired_before = {})
      : table_(static_cast<const FieldTable*>(entry.object())),
        list_(packed_bytes(entry)),
        is_coded_(has_coded_names(entry.encoding())) {
    if (entry.has_expiring_fields()) [[unlikely]]
      load_expiries(expired_before);
  }

  [[nodiscard]] bool is_packed() const { return table_ == nullptr; }
  [[nodiscard]] std::size_t size() const { return stored() - (hides_fields() ? count_hidden() : 0); }
  [[nodiscard]] std::optional<std::string_view> find(std::string_view field, Scratch& scratch) const;
  // Calls `visit` with the result of find() for each of `fields` in order, but is faster for many fields.
  void find_all(std::span<const std::string_view> fields,
                const std::function<void(const std::optional<std::string_view>&)>& visit) const;

  [[nodiscard]] bool has_expiries() const { return earliest_ != kNever; }
  // Requires has_expiries().
  [[nodiscard]] UnixMillis earliest_expiry() const { return earliest_; }
  // Returns the field's expiry time, even if it has passed. Returns nullopt if the field is missing or has no
  // TTL.
  [[nodiscard]] std::optional<UnixMillis> expiry_of(std::string_view field) const;
  [[nodiscard]] bool hides_fields() const { return earliest_ < expired_before_; }
  [[nodiscard]] bool is_all_hidden() const;
  // Returns the names of up to `limit` fields that have expired but are still stored.
  [[nodiscard]] std::vector<std::string> hidden(std::size_t limit) const;

  // Calls `visit(field, value)` for each unexpired field. The strings are valid only during the call.
  template <typename Visit>
  void each(Visit&& visit) const {
    if (table_ != nullptr) {
      const std::function<void(const FieldTable::Field&)> if_shown = [&](const FieldTable::Field& field) {
        if (shows(field)) visit(field.name, field.value);
      };
      size() < stored() / 8 ? table_->each_unexpired(expired_before_, if_shown) : table_->each(if_shown);
      return;
    }
    for (std::size_t at = list_.begin(); at != list_.end();)
      at = shows(at) ? visit_at(at, visit) : list_.next(list_.next(at));
  }
  // Calls `visit(field, value, expiry)` for every stored field, including expired ones.
  template <typename Visit>
  void each_with_expiry(Visit&& visit) const {
    if (table_ != nullptr) {
      table_->each([&](const FieldTable::Field& field) { visit(field.name, field.value, field.expiry()); });
      return;
    }
    std::size_t at = list_.begin();
    const auto with_expiry = [&](std::string_view field, std::string_view value) {
      visit(field, value, times_.find(at));
    };
    while (at != list_.end()) at = visit_at(at, with_expiry);
  }
  // Runs one HSCAN step, and returns the next cursor, or 0 at the end. A listpack is visited completely in
  // one step.
  template <typename Visit>
  std::uint64_t scan(std::uint64_t cursor, std::size_t count, Visit&& visit) const {
    if (table_ == nullptr) {
      each(visit);
      return 0;
    }
    return table_->scan_some(cursor, count, [&](const FieldTable::Field& field) {
      if (shows(field)) visit(field.name, field.value);
    });
  }
  // Visits one field chosen uniformly at random. Requires at least one unexpired field.
  template <typename Visit>
  void pick(Random& random, Visit&& visit) const {
    if (table_ != nullptr) {
      const FieldTable::Field field = pick_in_table(random);
      visit(field.name, field.value);
      return;
    }
    visit_at(pick_in_list(random), visit);
  }

 private:
  friend class HashEditor;
  static constexpr UnixMillis kNever{INT64_MAX};

  void load_expiries(UnixMillis expired_before);
  [[nodiscard]] std::size_t stored() const { return table_ != nullptr ? table_->size() : list_.count() / 2; }
  [[nodiscard]] std::size_t count_hidden() const;
  [[nodiscard]] bool shows(const FieldTable::Field& field) const {
    return !hides_fields() || field.expiry().value_or(kNever) >= expired_before_;
  }
  [[nodiscard]] bool shows(std::size_t offset) const {
    return !hides_fields() || times_.find(offset).value_or(kNever) >= expired_before_;
  }
  // Returns the value of the listpack field at offset `at`, or nullopt if that is the end or a hidden field.
  [[nodiscard]] std::optional<std::string_view> value_at(std::size_t at, Scratch& scratch) const {
    if (at == list_.end() || !shows(at)) return std::nullopt;
    return list_.at(list_.next(at)).bytes(scratch);
  }
  // Returns the offset of a field in the listpack, or its end().
  [[nodiscard]] static std::size_t locate(const packed::Listpack& list, bool is_coded, std::size_t from,
                                          std::string_view field) {
    return is_coded ? packed::find_coded(list, from, field) : list.find(from, packed::SearchValue(field), 2);
  }
  [[nodiscard]] FieldTable::Field pick_in_table(Random& random) const;
  [[nodiscard]] std::size_t pick_in_list(Random& random) const;
  template <typename Visit>
  std::size_t visit_at(std::size_t at, Visit& visit) const {
    Scratch names;
    Scratch values;
    const std::size_t value = list_.next(at);
    visit(packed::name_at(list_, at, is_coded_, names), list_.at(value).bytes(values));
    return list_.next(value);
  }

  const FieldTable* table_;  // Null if the hash is a listpack.
  packed::Listpack list_;
  bool is_coded_;
  packed::FieldTimes times_;
  UnixMillis earliest_ = kNever;
  UnixMillis expired_before_;
  // Caches the number of expired fields in `table_`. It is 0 until they are counted.
  mutable std::size_t hidden_count_ = 0;
  // Caches the unexpired fields if random sampling keeps hitting expired ones.
  mutable std::vector<FieldTable::Field> shown_;
};

// Encodes the names of the fields that are being added to a listpack.
class NameCoder {
 public:
  NameCoder() = default;
  // `stored` is the hash's listpack so far, which must not change while this object is in use.
  NameCoder(const packed::Listpack& stored, bool is_coded) : stored_(stored), is_coded_(is_coded) {}

  // Returns whether the listpack is coded once it has the appended names.
  [[nodiscard]] bool is_coded() const { return is_coded_; }
  // Returns false and appends nothing if the name is numeric and the listpack is coded.
  [[nodiscard]] bool append(std::string& elements, std::string_view key, std::string_view name);

 private:
  std::optional<packed::Listpack> stored_;
  bool is_coded_ = false;
  bool has_numeric_name_ = false;  // It is also false if `stored_` has not been searched yet.
};

// Modifies a hash. If `entry` is null, the first insertion creates it. The editor does not hide expired
// fields, so call Database::expire_fields first.
class HashEditor {
 public:
  HashEditor(std::string_view key, Entry* entry, const ValueRules& rules)
      : key_(key), rules_(rules), entry_(entry) {}

  // Returns the current entry, which an edit may have created or reallocated.
  [[nodiscard]] Entry* entry() const { return entry_; }
  [[nodiscard]] bool empty() const {
    return entry_ == nullptr || (table() != nullptr ? table()->size() : list().count()) == 0;
  }
  [[nodiscard]] std::optional<std::string_view> find(std::string_view field,
                                                     HashView::Scratch& scratch) const;

  // Sets a field, and sets or clears its expiry time as set_expiry() does. Returns true if the field is new.
  // The arguments must not point into the hash.
  bool put(std::string_view field, std::string_view value, std::optional<UnixMillis> expiry = std::nullopt);
  // Sets the alternating fields and values in `pairs`. Returns the number of new fields.
  std::size_t put_all(std::span<const std::string_view> pairs,
                      std::optional<UnixMillis> expiry = std::nullopt);
  // Returns false if the field did not exist.
  bool erase(std::string_view field);
  // Returns the number of fields that existed.
  std::size_t erase_all(std::span<const std::string_view> fields);

  [[nodiscard]] std::optional<UnixMillis> expiry_of(std::string_view field) const;
  // Sets or clears a field's expiry time, clamped to [1, kLatestFieldExpiry]. Returns false if the field does
  // not exist.
  bool set_expiry(std::string_view field, std::optional<UnixMillis> expiry);

 private:
  [[nodiscard]] FieldTable* table() const { return static_cast<FieldTable*>(entry_->object()); }
  // Returns the listpack of a small hash, without the expiry times that follow it.
  [[nodiscard]] packed::Listpack list() const {
    std::string_view bytes = packed_bytes(*entry_);
    if (entry_->has_expiring_fields()) [[unlikely]]
      bytes.remove_suffix(packed::FieldTimes(bytes).bytes());
    return packed::Listpack(bytes);
  }
  // Returns the field's offset in the hash's listpack, or its end().
  [[nodiscard]] std::size_t locate(const packed::Listpack& list, std::string_view field) const;
  [[nodiscard]] bool is_coded() const { return has_coded_names(entry_->encoding()); }
  [[nodiscard]] bool is_wide() const {
    return with_coded_names(entry_->encoding(), false) == Encoding::kWideHash;
  }
  // Returns whether the hash stays a listpack with this many fields and `growth` more bytes, although it has
  // a long element.
  [[nodiscard]] bool fits_wide(std::size_t fields, std::ptrdiff_t growth) const;
  void decode_names();
  void unpack();
  // Updates the entry's encoding, which records whether any field of the table has a TTL.
  void relabel_table();
  // Applies `change`, which must not remove a field that has a TTL.
  void splice_list(const packed::Splice& change);
  void set_time(std::size_t offset, std::optional<UnixMillis> expiry);
  // The fast path of put_all: appends leading pairs in one splice, stopping at a field that exists or exceeds
  // the listpack limits. Returns the number of fields added.
  std::size_t put_new(std::span<const std::string_view> pairs);

  std::string_view key_;
  const ValueRules& rules_;
  Entry* entry_;
  std::string packed_;  // A reusable buffer for encoding listpack elements.
  // The listpack offset of the field that was found last, where the next search starts. Commands often access
  // one field several times, and usually name fields in their stored order.
  mutable std::size_t last_field_ = packed::kListpackHeader;
  std::size_t incoming_ = 0;  // The number of fields that put_all() has yet to set, for sizing a new table.
};

// Creates a hash from a valid listpack of alternating fields and values. Converts it to a table if it exceeds
// the limits in `rules`.
[[nodiscard]] Entry* create_hash(std::string_view key, std::string_view listpack,
                                 std::optional<UnixMillis> expiry, const ValueRules& rules);

// Returns the listpack of an entry for which is_listpack() holds, as Redis has it. It may be in `storage`.
[[nodiscard]] inline std::string_view plain_listpack(const Entry& entry, std::string& storage) {
  const packed::Listpack list(packed_bytes(entry));
  return has_coded_names(entry.encoding()) ? packed::decode_names(list, storage) : list.bytes();
}

}  // namespace skein
