// How a hash is kept: fields and values in turn as a listpack while they are few and small, else in a table.
//
// Makes entries and changes them; which key they stand for, and who is told, is the caller's business
// (Database::alter).
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <skein/keyspace/entry.h>
#include <skein/keyspace/packed/field_times.h>
#include <skein/keyspace/packed_entry.h>
#include <skein/keyspace/value_rules.h>
#include <skein/keyspace/values/field_table.h>

namespace skein {

// The latest expiry that redis can hold for a field, in the year 4199.
inline constexpr UnixMillis kLatestFieldExpiry{(std::int64_t{1} << 46) - 1};

// A hash to be read. What it gives out is good until the hash changes, and as long as the scratch that was
// given for it.
class HashView {
 public:
  using Scratch = packed::Element::Scratch;

  // Fields whose expiry lies before `expired_before` are hidden, as if they were not there.
  [[gnu::always_inline]] explicit HashView(const Entry& entry, UnixMillis expired_before = {})
      : table_(static_cast<const FieldTable*>(entry.object())), list_(packed_bytes(entry)) {
    if (entry.has_expiring_fields()) [[unlikely]]
      see_expiries(expired_before);
  }

  [[nodiscard]] bool is_packed() const { return table_ == nullptr; }
  [[nodiscard]] std::size_t size() const { return stored() - (hides_fields() ? count_hidden() : 0); }
  [[nodiscard]] std::optional<std::string_view> find(std::string_view field, Scratch& scratch) const;

  [[nodiscard]] bool has_expiries() const { return earliest_ != kNever; }
  // Of a hash that has some.
  [[nodiscard]] UnixMillis earliest_expiry() const { return earliest_; }
  // Nothing where the field has none, or is not there. A hidden field's is told, too.
  [[nodiscard]] std::optional<UnixMillis> expiry_of(std::string_view field) const;
  [[nodiscard]] bool hides_fields() const { return earliest_ < expired_before_; }
  [[nodiscard]] bool is_all_hidden() const;
  // The names of up to `most` hidden fields.
  [[nodiscard]] std::vector<std::string> hidden(std::size_t most) const;

  // Hands out each field with its value, for as long as that call takes.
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
  // As `each`, with an optional expiry behind the value; hidden fields too.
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
  // One step of a scan with SCAN's guarantee; returns the next cursor, 0 at the end. A packed one is handed
  // out whole.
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
  // One of the fields by chance, each with the same odds. Not where all are hidden.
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

  void see_expiries(UnixMillis expired_before);
  [[nodiscard]] std::size_t stored() const { return table_ != nullptr ? table_->size() : list_.count() / 2; }
  [[nodiscard]] std::size_t count_hidden() const;
  [[nodiscard]] bool shows(const FieldTable::Field& field) const {
    return !hides_fields() || field.expiry().value_or(kNever) >= expired_before_;
  }
  [[nodiscard]] bool shows(std::size_t place) const {
    return !hides_fields() || times_.find(place).value_or(kNever) >= expired_before_;
  }
  [[nodiscard]] FieldTable::Field pick_in_table(Random& random) const;
  [[nodiscard]] std::size_t pick_in_list(Random& random) const;
  template <typename Visit>
  std::size_t visit_at(std::size_t at, Visit& visit) const {
    Scratch names;
    Scratch values;
    const std::size_t value = list_.next(at);
    visit(list_.at(at).bytes(names), list_.at(value).bytes(values));
    return list_.next(value);
  }

  const FieldTable* table_;  // null of a packed one
  packed::Listpack list_;
  packed::FieldTimes times_;
  UnixMillis earliest_ = kNever;
  UnixMillis expired_before_;
  mutable std::size_t hidden_count_ = 0;  // It is 0 until the hidden fields of a table have been counted.
  mutable std::vector<FieldTable::Field> shown_;  // gathered once where chance finds only hidden ones
};

// A hash while it is changed. `entry` may be null: it is made with the first field. No field is hidden here:
// `Database::expire_fields` comes first.
class HashEditor {
 public:
  HashEditor(std::string_view key, Entry* entry, const ValueRules& rules)
      : key_(key), rules_(rules), entry_(entry) {}

  // The one to use from now on.
  [[nodiscard]] Entry* entry() const { return entry_; }
  [[nodiscard]] bool empty() const {
    return entry_ == nullptr || (table() != nullptr ? table()->size() : list().count()) == 0;
  }
  [[nodiscard]] std::optional<std::string_view> find(std::string_view field,
                                                     HashView::Scratch& scratch) const {
    return entry_ != nullptr ? HashView(*entry_).find(field, scratch) : std::nullopt;
  }

  // False when the field was there already, which has the new value and no expiry then. Neither points into
  // the hash.
  bool put(std::string_view field, std::string_view value);
  // Fields and values in turn; how many fields were not there.
  std::size_t put_all(std::span<const std::string_view> pairs);
  // False when it was not there.
  bool erase(std::string_view field);

  [[nodiscard]] std::optional<UnixMillis> expiry_of(std::string_view field) const {
    return entry_ != nullptr && entry_->has_expiring_fields() ? HashView(*entry_).expiry_of(field)
                                                              : std::nullopt;
  }
  // False when the field is not there. A time before 1 or after kLatestFieldExpiry becomes that.
  bool set_expiry(std::string_view field, std::optional<UnixMillis> expiry);

 private:
  [[nodiscard]] FieldTable* table() const { return static_cast<FieldTable*>(entry_->object()); }
  // Of a packed one, without the times behind it.
  [[nodiscard]] packed::Listpack list() const {
    std::string_view bytes = packed_bytes(*entry_);
    if (entry_->has_expiring_fields()) [[unlikely]]
      bytes.remove_suffix(packed::FieldTimes(bytes).bytes());
    return packed::Listpack(bytes);
  }
  void unpack();
  // Follows a change of the table: the encoding says whether a field of it expires.
  void relabel_table();
  void splice_list(const packed::Splice& change, std::size_t field) {
    next_field_ = 0;
    if (entry_->has_expiring_fields()) [[unlikely]]
      return splice_with_times(change, field);
    entry_ = splice(entry_, change);
  }
  // The field at `field` loses its time.
  void splice_with_times(const packed::Splice& change, std::size_t field);
  void set_time(std::size_t place, std::optional<UnixMillis> expiry);
  void store_times(std::size_t listpack, std::span<const packed::FieldTime> times);
  // Puts what is new at the front of `pairs` at once, as far as it stays packed; how many fields that were.
  std::size_t put_new(std::span<const std::string_view> pairs);

  std::string_view key_;
  const ValueRules& rules_;
  Entry* entry_;
  std::string packed_;  // elements while they are made
  // The offset after the field whose expiry was set last, or 0. A command usually names fields in their
  // stored order, so the next one is looked for there first.
  std::size_t next_field_ = 0;
};

// A hash of a listpack that is sound, and of fields and values in turn; packed only within the rules.
[[nodiscard]] Entry* create_hash(std::string_view key, std::string_view listpack,
                                 std::optional<UnixMillis> expiry, const ValueRules& rules);

}  // namespace skein
