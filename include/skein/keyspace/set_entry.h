// Reads and edits set values. A small set is an intset or a listpack, and a large one is a FieldTable.
//
// The editor changes only the Entry. The caller stores it in the database and sends notifications (see
// Database::alter).
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <tuple>

#include <skein/base/text.h>
#include <skein/keyspace/entry.h>
#include <skein/keyspace/packed/intset.h>
#include <skein/keyspace/packed_entry.h>
#include <skein/keyspace/value_rules.h>
#include <skein/keyspace/values/field_table.h>
#include <skein/keyspace/values/scored_member.h>

namespace skein {

// Read-only access to a set in any encoding.
class SetView {
 public:
  using Visited = std::tuple<std::string_view>;  // The arguments that visitors receive.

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
  // listpack() and intset() return nullopt if the set has a different encoding.
  [[nodiscard]] std::optional<packed::Listpack> listpack() const {
    return table_ == nullptr && !holds_integers_ ? std::optional(packed::Listpack(bytes_)) : std::nullopt;
  }

  [[nodiscard]] std::optional<packed::Intset> intset() const {
    return holds_integers_ ? std::optional(packed::Intset(bytes_)) : std::nullopt;
  }

  // Calls `visit` for each member. If is_packed(), the string is valid only during the call.
  template <typename Visit>
  void each(Visit&& visit) const {
    each_while([&](std::string_view member) {
      visit(member);
      return true;
    });
  }
  // Like each(), but stops when `visit` returns false.
  template <typename Visit>
  void each_while(Visit&& visit) const {
    packed::Element::Scratch scratch;
    if (table_ != nullptr) {
      table_->each_while([&](const FieldTable::Field& field) { return visit(field.name); });
    } else if (holds_integers_) {
      const packed::Intset set(bytes_);
      for (std::size_t i = 0; i < set.count() && visit(text_of(set.at(i), scratch));) ++i;
    } else {
      const packed::Listpack list(bytes_);
      for (std::size_t at = list.begin(); at != list.end() && visit(list.at(at).bytes(scratch));)
        at = list.next(at);
    }
  }
  // Runs one SSCAN step, and returns the next cursor, or 0 at the end. A listpack or intset is visited
  // completely in one step.
  template <typename Visit>
  std::uint64_t scan(std::uint64_t cursor, std::size_t count, Visit&& visit) const {
    if (table_ != nullptr)
      return table_->scan_some(cursor, count, [&](const FieldTable::Field& field) { visit(field.name); });
    each(visit);
    return 0;
  }
  // Visits one member chosen uniformly at random.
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

  const FieldTable* table_;  // Null if the set is a listpack or an intset.
  std::string_view bytes_;
  bool holds_integers_;
};

// Modifies a set. If `entry` is null, the first insertion creates it.
class SetEditor {
 public:
  SetEditor(std::string_view key, Entry* entry, const ValueRules& rules)
      : key_(key), rules_(rules), entry_(entry) {}

  // Returns the current entry, which an edit may have created or reallocated.
  [[nodiscard]] Entry* entry() const { return entry_; }
  [[nodiscard]] std::size_t size() const { return entry_ != nullptr ? SetView(*entry_).size() : 0; }
  [[nodiscard]] bool empty() const { return size() == 0; }
  [[nodiscard]] bool has(std::string_view member) const {
    return entry_ != nullptr && SetView(*entry_).has(member);
  }

  // Adds a member, or returns false if it already exists. `member` must not point into the set.
  bool put(std::string_view member);
  // Has the same result as put() for each member. Returns the number of new members.
  std::size_t put_all(std::span<const std::string_view> members);
  // If the set is a table, allocates the buckets for `total` members.
  void reserve(std::size_t total);
  // Returns false if the member did not exist.
  bool erase(std::string_view member);
  // Returns the number of members that existed.
  std::size_t erase_all(std::span<const std::string_view> members);

 private:
  [[nodiscard]] FieldTable* table() const { return static_cast<FieldTable*>(entry_->object()); }
  // Returns whether `member` may be added to a listpack of `count` members and `bytes` bytes.
  [[nodiscard]] bool fits_packed(std::string_view member, std::size_t count, std::size_t bytes) const;
  // These add leading members in one step, and return how many they consumed. If the result would exceed the
  // limits of the encoding, they only convert the set to a table.
  std::size_t fill_intset(std::span<const std::string_view> members);
  std::size_t fill_listpack(std::span<const std::string_view> members);
  // Converts an intset to a listpack, so that the non-integer `member` can be added. If `member` would exceed
  // the listpack limits, converts to a table instead.
  void widen(std::string_view member);
  // Converts to a table with buckets for at least `expected` members.
  void unpack(std::size_t expected = 0);

  std::string_view key_;
  const ValueRules& rules_;
  Entry* entry_;
  std::string packed_;  // A reusable buffer for encoding listpack elements.
};

// Creates a set from a valid intset. Converts it to a table if it exceeds set-max-intset-entries.
[[nodiscard]] Entry* create_set(std::string_view key, std::string_view intset,
                                std::optional<UnixMillis> expiry, const ValueRules& rules);

// Creates a set in the most compact encoding that `rules` allow. The members must be distinct, and their
// scores are ignored. Returns null if there are none.
[[nodiscard]] Entry* create_set(std::string_view key, std::span<const ScoredMember> members,
                                const ValueRules& rules);

}  // namespace skein
