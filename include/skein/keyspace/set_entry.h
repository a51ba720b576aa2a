// How a set is kept: whole numbers in order as an intset, few small members as a listpack, else in a table.
//
// Makes entries and changes them; which key they stand for, and who is told, is the caller's business
// (Database::alter).
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include <skein/base/text.h>
#include <skein/keyspace/entry.h>
#include <skein/keyspace/packed/intset.h>
#include <skein/keyspace/packed_entry.h>
#include <skein/keyspace/value_rules.h>
#include <skein/keyspace/values/field_table.h>

namespace skein {

// A set to be read.
class SetView {
 public:
  explicit SetView(const Entry& entry)
      : table_(static_cast<const FieldTable*>(entry.object())),
        bytes_(packed_bytes(entry)),
        holds_integers_(entry.encoding() == Encoding::kIntset) {}

  [[nodiscard]] bool is_packed() const { return table_ == nullptr; }
  [[nodiscard]] std::size_t size() const {
    if (table_ != nullptr) return table_->size();
    return holds_integers_ ? packed::Intset(bytes_).count() : packed::Listpack(bytes_).count();
  }
  [[nodiscard]] bool has(std::string_view member) const;
  // Where it is kept as one.
  [[nodiscard]] std::optional<packed::Listpack> listpack() const {
    return table_ == nullptr && !holds_integers_ ? std::optional(packed::Listpack(bytes_)) : std::nullopt;
  }

  [[nodiscard]] std::optional<packed::Intset> intset() const {
    return holds_integers_ ? std::optional(packed::Intset(bytes_)) : std::nullopt;
  }

  // Hands out each member, for as long as that call takes.
  template <typename Visit>
  void each(Visit&& visit) const {
    packed::Element::Scratch scratch;
    if (table_ != nullptr) {
      table_->each([&](const FieldTable::Field& field) { visit(field.name); });
    } else if (holds_integers_) {
      const packed::Intset set(bytes_);
      for (std::size_t i = 0; i < set.count(); ++i) visit(text_of(set.at(i), scratch));
    } else {
      const packed::Listpack list(bytes_);
      for (std::size_t at = list.begin(); at != list.end(); at = list.next(at))
        visit(list.at(at).bytes(scratch));
    }
  }
  // The same until `visit` says false.
  template <typename Visit>
  void each_while(Visit&& visit) const {
    if (table_ != nullptr)
      return table_->each_while([&](const FieldTable::Field& field) { return visit(field.name); });
    bool goes_on = true;  // a packed one is short
    each([&](std::string_view member) { goes_on = goes_on && visit(member); });
  }
  // One step of a scan with SCAN's guarantee; returns the next cursor, 0 at the end. A packed one is handed
  // out whole.
  template <typename Visit>
  std::uint64_t scan(std::uint64_t cursor, std::size_t count, Visit&& visit) const {
    if (table_ != nullptr)
      return table_->scan_some(cursor, count, [&](const FieldTable::Field& field) { visit(field.name); });
    each(visit);
    return 0;
  }
  // One of the members by chance, each with the same odds.
  template <typename Visit>
  void pick(Random& random, Visit&& visit) const {
    packed::Element::Scratch scratch;
    if (table_ != nullptr) {
      visit(table_->pick(random).name);
    } else if (holds_integers_) {
      visit(text_of(packed::Intset(bytes_).at(random.below(size())), scratch));
    } else {
      const packed::Listpack list(bytes_);
      visit(list.at(list.seek(static_cast<std::int64_t>(random.below(size())))).bytes(scratch));
    }
  }

 private:
  static std::string_view text_of(std::int64_t number, packed::Element::Scratch& scratch) {
    return {scratch.data(), write_int64(scratch.data(), number)};
  }

  const FieldTable* table_;  // null of a packed one
  std::string_view bytes_;
  bool holds_integers_;
};

// A set while it is changed. `entry` may be null: it is made with the first member.
class SetEditor {
 public:
  SetEditor(std::string_view key, Entry* entry, const ValueRules& rules)
      : key_(key), rules_(rules), entry_(entry) {}

  // The one to use from now on.
  [[nodiscard]] Entry* entry() const { return entry_; }
  [[nodiscard]] std::size_t size() const { return entry_ != nullptr ? SetView(*entry_).size() : 0; }
  [[nodiscard]] bool empty() const { return size() == 0; }
  [[nodiscard]] bool has(std::string_view member) const {
    return entry_ != nullptr && SetView(*entry_).has(member);
  }

  // False when it was there already. `member` does not point into the set.
  bool put(std::string_view member);
  // False when it was not there.
  bool erase(std::string_view member);

 private:
  [[nodiscard]] FieldTable* table() const { return static_cast<FieldTable*>(entry_->object()); }
  [[nodiscard]] bool fits_packed(std::string_view member) const;
  bool put_integer(std::int64_t number);
  // Takes the members out of an intset, to where there is room for `member`, too.
  void widen(std::string_view member);
  void unpack();

  std::string_view key_;
  const ValueRules& rules_;
  Entry* entry_;
  std::string packed_;  // elements while they are made
};

// A set of an intset that is sound; as one only within the rules.
[[nodiscard]] Entry* create_set(std::string_view key, std::string_view intset,
                                std::optional<UnixMillis> expiry, const ValueRules& rules);

// A set of these members, which are some.
[[nodiscard]] Entry* create_set(std::string_view key, std::unique_ptr<FieldTable> members,
                                const ValueRules& rules);

}  // namespace skein
