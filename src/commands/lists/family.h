// Helpers shared by the list commands.
#pragma once

#include <skein/command/handling/typed_key.h>
#include <skein/command/table/grammar.h>
#include <skein/keyspace/list_entry.h>

namespace skein {

[[nodiscard]] SpecList list_push_commands();
[[nodiscard]] SpecList list_read_commands();
[[nodiscard]] SpecList list_remove_commands();
[[nodiscard]] SpecList list_pop_commands();
[[nodiscard]] SpecList list_move_commands();

using ListEnd = List::End;

// Looks up the list for reading. If the key does not exist, calls `missing` to write the reply. If the key
// has another type, replies with WRONGTYPE. Returns null in both cases.
template <typename Missing>
[[nodiscard]] const Entry* read_list(Call& call, Missing&& missing) {
  return read_typed(call, call.key(1), ValueType::kList, std::forward<Missing>(missing));
}

// Modifies the list through `change(ListEditor&)`, which returns the number of changes it made. If the key
// has another type, replies with WRONGTYPE and returns false.
template <typename Change>
bool edit_list(Call& call, const KeyRef& key, KeyEvent event, Change&& change) {
  return edit_typed<ListEditor>(call, key, ValueType::kList, event, std::forward<Change>(change));
}

// Parses LEFT or RIGHT. Replies with an error and returns nullopt for anything else.
[[nodiscard]] std::optional<ListEnd> read_end(Call& call, std::size_t position);

[[nodiscard]] inline KeyEvent pop_event(ListEnd end) {
  return end == ListEnd::kHead ? KeyEvent::kLpop : KeyEvent::kRpop;
}
[[nodiscard]] inline KeyEvent push_event(ListEnd end) {
  return end == ListEnd::kHead ? KeyEvent::kLpush : KeyEvent::kRpush;
}

// Converts a negative list index to an offset from the head. The result may still be out of range.
[[nodiscard]] inline std::int64_t from_head(std::int64_t index, std::size_t size) {
  return index < 0 ? index + static_cast<std::int64_t>(size) : index;
}

// The elements selected by the inclusive start and stop indexes of LRANGE or LTRIM.
struct ListRange {
  std::size_t first = 0;
  std::size_t count = 0;
};
[[nodiscard]] inline ListRange list_range_of(std::int64_t start, std::int64_t stop, std::size_t size) {
  const std::int64_t first = std::max<std::int64_t>(from_head(start, size), 0);
  const std::int64_t last = std::min(from_head(stop, size), static_cast<std::int64_t>(size) - 1);
  if (first > last) return {};
  return {static_cast<std::size_t>(first), static_cast<std::size_t>(last - first + 1)};
}

inline constexpr ArgSpec kListEnds[] = {word_arg("left", "LEFT"), word_arg("right", "RIGHT")};

inline constexpr ArgSpec kListRangeArgs[] = {key_arg(), int_arg("start"), int_arg("stop")};

}  // namespace skein
