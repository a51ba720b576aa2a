// Type-checked key access and common argument parsers for command handlers.
#pragma once

#include <type_traits>
#include <utility>

#include <skein/base/text.h>
#include <skein/command/call.h>

namespace skein {

// Replies with WRONGTYPE and returns false if the entry has a different type.
[[nodiscard]] inline bool is_of_type(Call& call, const Entry& entry, ValueType type) {
  if (entry.type() == type) [[likely]]
    return true;
  call.reply.error(errors::kWrongType);
  return false;
}

// Looks up a key for reading. If the key does not exist, calls `missing` to write the reply; if its type is
// wrong, replies with WRONGTYPE. Returns null in both cases.
template <typename Missing>
[[nodiscard]] const Entry* read_typed(Call& call, const KeyRef& key, ValueType type, Missing&& missing) {
  const Entry* entry = call.db().find(key, Use::kRead);
  if (entry == nullptr) {
    missing();
    return nullptr;
  }
  return is_of_type(call, *entry, type) ? entry : nullptr;
}

// Returns a read-only view of the value. The view of a hash hides expired fields.
template <typename View>
[[nodiscard, gnu::always_inline]] inline View view_of(const Call& call, const Entry& entry) {
  if constexpr (std::is_constructible_v<View, const Entry&, UnixMillis>) {
    return View(entry, call.db().expired_before());
  } else {
    return View(entry);
  }
}

// Modifies the key's value through `change(Editor&)`, which returns the number of changes (Redis's dirty
// count). Replies with WRONGTYPE and returns false if the key has a different type.
template <typename Editor, typename Change>
bool edit_typed(Call& call, const KeyRef& key, ValueType type, KeyEvent event, Change&& change) {
  bool is_right = true;
  Database& db = call.db();
  db.alter(key, event, [&](Entry* before) -> Alteration {
    is_right = before == nullptr || is_of_type(call, *before, type);
    if (!is_right) return {before};
    Editor editor(key.bytes, before, db.value_rules());
    const std::size_t changes = change(editor);
    return {editor.entry(), changes, changes > 0 && editor.empty()};
  });
  return is_right;
}

// Overwrites `key` with the result of a command such as SUNIONSTORE, and adds `changes` to the dirty count. A
// null `value` is an empty result, which deletes the key. Returns false if there was nothing to store or
// delete.
inline bool store_value(Call& call, const KeyRef& key, OwnedEntry value, KeyEvent event,
                        std::size_t changes = 1) {
  Database& db = call.db();
  if (value == nullptr) return db.vacate(key);
  value->set_access_clock(db.access_clock({}));
  db.adopt(key, std::move(value), event, changes);
  return true;
}

// Parses a non-negative count. On invalid input, replies with an error and returns nullopt.
[[nodiscard]] inline std::optional<std::size_t> read_count(Call& call, std::size_t position) {
  const auto count = parse_int64(call.arg(position));
  if (count && *count >= 0) return static_cast<std::size_t>(*count);
  call.reply.error(errors::kNotPositive);
  return std::nullopt;
}

// Replies with an error and returns nothing if the argument is not a slot number.
[[nodiscard]] inline std::optional<Slot> read_slot(Call& call, std::size_t position) {
  const auto number = parse_int64(call.arg(position));
  if (number && *number >= 0 && *number < kSlotCount) return Slot{static_cast<std::uint16_t>(*number)};
  call.reply.error("ERR Invalid or out of range slot");
  return std::nullopt;
}

// Parses a `numkeys` argument and checks that enough arguments follow it. On invalid input, replies with an
// error and returns nullopt.
[[nodiscard]] inline std::optional<std::size_t> read_key_count(Call& call, std::size_t position) {
  const auto count = parse_int64(call.arg(position));
  if (!count || *count < 1) {
    call.reply.error(errors::kNoKeys);
  } else if (static_cast<std::size_t>(*count) > call.size() - position - 1) {
    call.reply.error(errors::kTooFewKeys);
  } else {
    return static_cast<std::size_t>(*count);
  }
  return std::nullopt;
}

// Parses the count of a command such as SRANDMEMBER, where a negative value allows duplicates. On invalid
// input, replies with an error and returns nullopt.
[[nodiscard]] inline std::optional<std::int64_t> read_signed_count(Call& call, std::size_t position) {
  const auto count = call.integer(position);
  if (!count || *count != INT64_MIN) return count;
  call.reply.error(errors::kNotACount);
  return std::nullopt;
}

}  // namespace skein
