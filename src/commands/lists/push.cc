// Implements LPUSH, RPUSH, LPUSHX, RPUSHX, LINSERT and LSET.
#include "family.h"

#include <skein/command/table/grammar.h>
#include <skein/command/table/spec_list.h>
#include <skein/commands/lists/specs.h>

namespace skein {

namespace {

void list_push(Call& call, ListEnd end, bool creates_list) {
  std::size_t size = 0;
  const bool done = edit_list(call, call.key(1), push_event(end), [&](ListEditor& list) -> std::size_t {
    if (!creates_list && list.empty()) return 0;
    list.push_all(end, call.arguments.subspan(2));
    size = list.size();
    return call.size() - 2;
  });
  if (done) call.reply.integer(static_cast<std::int64_t>(size));
}

void lpush(Call& call) { list_push(call, ListEnd::kHead, true); }

constexpr ArgSpec kLpushArgs[] = {key_arg(), multiple(text_arg("element"))};
constexpr HistoryEntry kLpushHistory[] = {{"2.4.0", "Takes several elements."}};
constexpr CommandSpec kLpush{
    .name = "LPUSH",
    .summary = "Inserts elements at the head of a list.",
    .complexity = "O(N), N being the number of elements given",
    .since = "1.0.0",
    .group = Group::kList,
    .arity = at_least(3),
    .flags = flag::kWrite | flag::kDenyOom | flag::kFast,
    .acl_also = category::kList,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kInsert)},
    .args = kLpushArgs,
    .history = kLpushHistory,
    .handler = lpush,
};

void rpush(Call& call) { list_push(call, ListEnd::kTail, true); }

constexpr CommandSpec kRpush = kLpush.variant({
    .name = "RPUSH",
    .summary = "Inserts elements at the tail of a list.",
    .history = kLpushHistory,
    .handler = rpush,
});

void lpushx(Call& call) { list_push(call, ListEnd::kHead, false); }

constexpr HistoryEntry kLpushxHistory[] = {{"4.0.0", "Takes several elements."}};
constexpr CommandSpec kLpushx = kLpush.variant({
    .name = "LPUSHX",
    .summary = "Inserts elements at the head of an existing list.",
    .since = "2.2.0",
    .history = kLpushxHistory,
    .handler = lpushx,
});

void rpushx(Call& call) { list_push(call, ListEnd::kTail, false); }

constexpr CommandSpec kRpushx = kLpushx.variant({
    .name = "RPUSHX",
    .summary = "Inserts elements at the tail of an existing list.",
    .history = kLpushxHistory,
    .handler = rpushx,
});

void linsert(Call& call) {
  const bool before = call.is_word(2, "before");
  if (!before && !call.is_word(2, "after")) return call.reply.error(errors::kSyntax);
  std::int64_t answer = 0;
  const bool done = edit_list(call, call.key(1), KeyEvent::kLinsert, [&](ListEditor& list) -> std::size_t {
    if (list.empty()) return 0;
    const auto pivot = ListView(*list.entry()).find(call.arg(3), {});
    answer = pivot.empty() ? -1 : static_cast<std::int64_t>(list.size()) + 1;
    if (pivot.empty()) return 0;
    list.insert(before ? pivot.front() : pivot.front() + 1, call.arg(4));
    return 1;
  });
  if (done) call.reply.integer(answer);
}

constexpr ArgSpec kLinsertWhere[] = {word_arg("before", "BEFORE"), word_arg("after", "AFTER")};
constexpr ArgSpec kLinsertArgs[] = {key_arg(), one_of("where", kLinsertWhere), text_arg("pivot"),
                                    text_arg("element")};
constexpr CommandSpec kLinsert{
    .name = "LINSERT",
    .summary = "Adds a list element before or after a pivot element.",
    .complexity = "O(N), N being the elements up to that one",
    .since = "2.2.0",
    .group = Group::kList,
    .arity = exactly(5),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kList,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kInsert)},
    .args = kLinsertArgs,
    .handler = linsert,
};

void lset(Call& call) {
  const Entry* entry = call.db().find(call.key(1), Use::kChange);
  if (entry == nullptr) return call.reply.error(errors::kNoSuchKey);
  if (!is_of_type(call, *entry, ValueType::kList)) return;
  const auto given = call.integer(2);
  if (!given) return;
  const std::size_t size = ListView(*entry).size();
  const std::int64_t index = from_head(*given, size);
  if (index < 0 || index >= static_cast<std::int64_t>(size)) return call.reply.error(errors::kOutOfRange);
  edit_list(call, call.key(1), KeyEvent::kLset, [&](ListEditor& list) {
    list.set(static_cast<std::size_t>(index), call.arg(3));
    return 1U;
  });
  call.reply.ok();
}

constexpr ArgSpec kLsetArgs[] = {key_arg(), int_arg("index"), text_arg("element")};
constexpr CommandSpec kLset{
    .name = "LSET",
    .summary = "Replaces the list element at an index.",
    .complexity = "O(N), N being the distance from the nearer end",
    .since = "1.0.0",
    .group = Group::kList,
    .arity = exactly(4),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kList,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kUpdate)},
    .args = kLsetArgs,
    .handler = lset,
};

}  // namespace

SpecList list_push_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kLpush, &kRpush, &kLpushx, &kRpushx, &kLinsert, &kLset};
  return kSpecs;
}

SpecList list_commands() {
  static const auto all = joined({list_push_commands(), list_read_commands(), list_remove_commands(),
                                  list_pop_commands(), list_move_commands()});
  return all;
}

}  // namespace skein
