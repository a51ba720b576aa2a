// Strings in part: APPEND, STRLEN, GETRANGE, SUBSTR, SETRANGE.
#include <cstring>

#include <skein/command/handling/room.h>
#include <skein/command/table/grammar.h>
#include <skein/keyspace/strings.h>

#include "family.h"

namespace skein {

namespace {

// No string may become longer than what a client may send in one piece.
bool may_be_as_long(Call& call, std::uint64_t before, std::uint64_t more) {
  std::uint64_t total = 0;
  if (__builtin_add_overflow(before, more, &total) ||
      total > longest_string(call.node.settings, call.origin)) {
    call.reply.error(errors::kStringTooLong);
    return false;
  }
  return true;
}

void append(Call& call) {
  const KeyRef key = call.key(1);
  const std::string_view tail = call.arg(2);
  const Entry* entry = call.db().find(key, Use::kChange);
  if (entry == nullptr) {
    set_string(call.db(), key, tail, OldExpiry::kDrop, KeyEvent::kAppend);
    call.reply.integer(static_cast<std::int64_t>(tail.size()));
    return;
  }
  if (!is_string(call, *entry)) return;
  const std::size_t before = entry->size();
  if (!may_be_as_long(call, before, tail.size()) || !can_become(call, entry, before + tail.size())) return;
  write_into_string(call.db(), key, before, tail, KeyEvent::kAppend);
  call.reply.integer(static_cast<std::int64_t>(before + tail.size()));
}

constexpr ArgSpec kAppendArgs[] = {key_arg(), text_arg("value")};
constexpr CommandSpec kAppend{
    .name = "APPEND",
    .summary = "Adds text to the end of the string stored at a key.",
    .complexity = "O(N), N being the length of what is added; room is doubled when it runs out",
    .since = "2.0.0",
    .group = Group::kString,
    .arity = exactly(3),
    .flags = flag::kWrite | flag::kDenyOom | flag::kFast,
    .acl_also = category::kString,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kInsert)},
    .args = kAppendArgs,
    .handler = append,
};

void strlen(Call& call) {
  const Entry* entry = call.db().find(call.key(1), Use::kRead);
  if (entry == nullptr) {
    call.reply.integer(0);
  } else if (is_string(call, *entry)) {
    call.reply.integer(static_cast<std::int64_t>(entry->size()));
  }
}

constexpr CommandSpec kStrlen{
    .name = "STRLEN",
    .summary = "Returns the length of the string stored at a key.",
    .complexity = "O(1)",
    .since = "2.2.0",
    .group = Group::kString,
    .arity = exactly(2),
    .flags = flag::kReadOnly | flag::kFast,
    .acl_also = category::kString,
    .keys = {key_at(1, key_use::kReadOnly)},
    .args = kKeyOnly,
    .handler = strlen,
};

// The bytes from `start` to `end`, both included; negative offsets count from the end.
std::string_view part(std::string_view text, std::int64_t start, std::int64_t end) {
  const auto size = static_cast<std::int64_t>(text.size());
  if (start < 0 && end < 0 && start > end) return {};
  if (start < 0) start = std::max<std::int64_t>(start + size, 0);
  if (end < 0) end = std::max<std::int64_t>(end + size, 0);
  end = std::min(end, size - 1);
  if (start > end) return {};
  return text.substr(static_cast<std::size_t>(start), static_cast<std::size_t>(end - start + 1));
}

void getrange(Call& call) {
  const auto start = call.integer(2);
  if (!start) return;
  const auto end = call.integer(3);
  if (!end) return;
  const Entry* entry = call.db().find(call.key(1), Use::kRead);
  if (entry == nullptr) {
    call.reply.bulk({});
    return;
  }
  if (!is_string(call, *entry)) return;
  Entry::Scratch scratch;
  call.reply.stored_bulk(part(entry->bytes(scratch), *start, *end));
}

constexpr ArgSpec kGetrangeArgs[] = {key_arg(), int_arg("start"), int_arg("end")};
constexpr CommandSpec kGetrange{
    .name = "GETRANGE",
    .summary = "Returns the part of a string between two offsets.",
    .complexity = "O(N), N being the length of the part returned",
    .since = "2.4.0",
    .group = Group::kString,
    .arity = exactly(4),
    .flags = flag::kReadOnly,
    .acl_also = category::kString,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kGetrangeArgs,
    .handler = getrange,
};

constexpr CommandSpec kSubstr = kGetrange.variant({
    .name = "SUBSTR",
    .summary = "Returns the part of a string between two offsets.",
    .since = "1.0.0",
    .doc_flags = doc_flag::kDeprecated,
    .deprecated_since = "2.0.0",
    .replaced_by = "`GETRANGE`",
    .handler = getrange,
});

void setrange(Call& call) {
  const auto offset = call.integer(2);
  if (!offset) return;
  if (*offset < 0) {
    call.reply.error(errors::kOffsetOutOfRange);
    return;
  }
  const KeyRef key = call.key(1);
  const std::string_view piece = call.arg(3);
  const Entry* entry = call.db().find(key, Use::kChange);
  if (entry != nullptr && !is_string(call, *entry)) return;
  const std::size_t before = entry != nullptr ? entry->size() : 0;
  if (piece.empty()) {
    call.reply.integer(static_cast<std::int64_t>(before));
    return;
  }
  const auto at = static_cast<std::size_t>(*offset);
  if (!may_be_as_long(call, at, piece.size())) return;
  const std::size_t after = std::max(before, at + piece.size());
  if (!can_become(call, entry, after)) return;
  write_into_string(call.db(), key, at, piece, KeyEvent::kSetrange);
  call.reply.integer(static_cast<std::int64_t>(after));
}

constexpr ArgSpec kSetrangeArgs[] = {key_arg(), int_arg("offset"), text_arg("value")};
constexpr CommandSpec kSetrange{
    .name = "SETRANGE",
    .summary = "Overwrites a string starting at an offset, padding with zero bytes if needed.",
    .complexity = "O(N), N being the length of the new piece and of the gap before it",
    .since = "2.2.0",
    .group = Group::kString,
    .arity = exactly(4),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kString,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kUpdate)},
    .args = kSetrangeArgs,
    .handler = setrange,
};

}  // namespace

SpecList string_part_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kAppend, &kStrlen, &kGetrange, &kSubstr, &kSetrange};
  return kSpecs;
}

}  // namespace skein
