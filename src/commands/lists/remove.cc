// Implements LREM and LTRIM.
#include "family.h"

#include <skein/command/table/grammar.h>

namespace skein {

namespace {

// Removes up to `count` elements equal to `text`, starting at the tail if `backwards` is set. Returns the
// number removed.
std::size_t remove_equal(ListEditor& list, std::string_view text, std::size_t count, bool backwards) {
  auto indexes = ListView(*list.entry()).find(text, {.backwards = backwards, .matches = count});
  if (backwards) std::reverse(indexes.begin(), indexes.end());
  if (!indexes.empty()) list.erase_all(indexes);
  return indexes.size();
}

void lrem(Call& call) {
  const auto count =
      call.compat().refuses_minimum_in_lpos_and_lrem ? read_signed_count(call, 2) : call.integer(2);
  if (!count) return;
  const std::size_t limit = *count == 0  ? SIZE_MAX
                            : *count < 0 ? -static_cast<std::size_t>(*count)
                                         : static_cast<std::size_t>(*count);
  std::size_t removed = 0;
  const bool done = edit_list(call, call.key(1), KeyEvent::kLrem, [&](ListEditor& list) -> std::size_t {
    if (!list.empty()) removed = remove_equal(list, call.arg(3), limit, *count < 0);
    return removed;
  });
  // Newer versions of Redis reject this count, also as replicas. A count of 0 removes the same elements.
  if (removed > 0 && *count == INT64_MIN) call.propagate({"LREM", call.arg(1), "0", call.arg(3)});
  if (done) call.reply.integer(static_cast<std::int64_t>(removed));
}

constexpr ArgSpec kLremArgs[] = {key_arg(), int_arg("count"), text_arg("element")};
constexpr CommandSpec kLrem{
    .name = "LREM",
    .summary = "Removes elements that are equal to a given one from a list.",
    .complexity = "O(N), N being the size of the list",
    .since = "1.0.0",
    .group = Group::kList,
    .arity = exactly(4),
    .flags = flag::kWrite,
    .acl_also = category::kList,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kDelete)},
    .args = kLremArgs,
    .handler = lrem,
};

void ltrim(Call& call) {
  const auto start = call.integer(2);
  const auto stop = start ? call.integer(3) : std::nullopt;
  if (!stop) return;
  bool is_unchanged = false;
  const bool done = edit_list(call, call.key(1), KeyEvent::kLtrim, [&](ListEditor& list) -> std::size_t {
    const std::size_t size = list.size();
    if (size == 0) return 0;
    const ListRange kept = list_range_of(*start, *stop, size);
    is_unchanged = kept.count == size;
    const std::size_t end = kept.first + kept.count;
    if (end < size) list.erase(end, size - end);
    if (kept.first > 0) list.erase(0, kept.first);
    return size - kept.count;
  });
  if (!done) return;
  // Like Redis, send the keyspace notification even if nothing was trimmed.
  if (is_unchanged) call.db().tell(call.key(1), KeyEvent::kLtrim);
  call.reply.ok();
}

constexpr CommandSpec kLtrim{
    .name = "LTRIM",
    .summary = "Removes the list elements outside an index range.",
    .complexity = "O(N), N being the number of elements removed",
    .since = "1.0.0",
    .group = Group::kList,
    .arity = exactly(4),
    .flags = flag::kWrite,
    .acl_also = category::kList,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kDelete)},
    .args = kListRangeArgs,
    .handler = ltrim,
};

}  // namespace

SpecList list_remove_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kLrem, &kLtrim};
  return kSpecs;
}

}  // namespace skein
