// The key of a command that works on values of one type.
#pragma once

#include <type_traits>
#include <utility>

#include <skein/base/text.h>
#include <skein/command/call.h>

namespace skein {

// Refuses a key that holds something else.
[[nodiscard]] inline bool is_of_type(Call& call, const Entry& entry, ValueType type) {
  if (entry.type() == type) [[likely]]
    return true;
  call.reply.error(errors::kWrongType);
  return false;
}

// The value to read; counts as a read. Null once the call has been answered: by `missing` where there is no
// key, or refused.
template <typename Missing>
[[nodiscard]] const Entry* read_typed(Call& call, const KeyRef& key, ValueType type, Missing&& missing) {
  const Entry* entry = call.db().find(key, Use::kRead);
  if (entry == nullptr) {
    missing();
    return nullptr;
  }
  return is_of_type(call, *entry, type) ? entry : nullptr;
}

// A value as the call sees it: a hash without the fields that have expired.
template <typename View>
[[nodiscard, gnu::always_inline]] inline View view_of(const Call& call, const Entry& entry) {
  if constexpr (std::is_constructible_v<View, const Entry&, UnixMillis>) {
    return View(entry, call.db().expired_before());
  } else {
    return View(entry);
  }
}

// Has the value changed by `change(Editor&)`, which returns how often it did, as redis counts. False when the
// key holds something else, which has been said.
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

// The result of a ...STORE command replaces whatever the key held; null: the result is empty, and the key
// goes. `changes` is how many redis counts where something is stored.
// False when nothing has changed: there is no value, and there was no key.
inline bool store_value(Call& call, const KeyRef& key, OwnedEntry value, KeyEvent event,
                        std::size_t changes = 1) {
  Database& db = call.db();
  if (value == nullptr) return db.vacate(key);
  value->set_access_clock(db.access_clock({}));
  db.adopt(key, std::move(value), event, changes);
  return true;
}

// How many elements are wanted. Nothing once it was refused.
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

// How many keys follow, which are there. Nothing once it was refused.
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

// How many elements are wanted by chance; below zero one may come more than once. Nothing once it was
// refused.
[[nodiscard]] inline std::optional<std::int64_t> read_signed_count(Call& call, std::size_t position) {
  const auto count = call.integer(position);
  if (!count || *count != INT64_MIN) return count;
  call.reply.error(errors::kNotACount);
  return std::nullopt;
}

}  // namespace skein
