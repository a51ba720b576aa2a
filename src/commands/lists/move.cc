// Implements LMOVE, RPOPLPUSH and their blocking forms, BLMOVE and BRPOPLPUSH.
#include "family.h"

#include <skein/command/handling/blocking.h>
#include <skein/command/table/grammar.h>

namespace skein {

namespace {

struct MoveEnds {
  ListEnd from;
  ListEnd to;
};

// Moves one element of the source list `from` and replies with it. The caller must have checked that the
// destination is a list or does not exist.
void move_element(Call& call, const ListView& from, const MoveEnds& ends) {
  const KeyRef source = call.key(1);
  const KeyRef target = call.key(2);
  const bool is_same_list = source.bytes == target.bytes;
  const std::size_t at = ends.from == ListEnd::kHead ? 0 : from.size() - 1;
  ListView::Scratch scratch;
  std::string_view element = from.at(at, scratch);
  std::string copy;
  if (is_same_list) element = copy = element;
  // The keyspace notification for the push comes before the one for the pop.
  edit_list(call, target, push_event(ends.to), [&](ListEditor& list) {
    if (is_same_list) list.erase(at, 1);
    list.push(ends.to, element);
    return 1U;
  });
  call.reply.bulk(element);
  if (is_same_list) {
    call.db().tell(source, pop_event(ends.from));
  } else {
    // Redis counts the move as one change since the last save, so the pop is not counted.
    const auto uncounted = call.keyspace.context().unsaved.uncounted();
    edit_list(call, source, pop_event(ends.from), [&](ListEditor& list) {
      list.erase(at, 1);
      return 1U;
    });
  }
}

enum class Moved : std::uint8_t { kYes, kRefused, kSourceEmpty };

Moved move_if_any(Call& call, const MoveEnds& ends) {
  const auto source = find_wanted(call, call.key(1), ValueType::kList);
  if (!source) return Moved::kRefused;
  if (*source == nullptr) return Moved::kSourceEmpty;
  const Entry* target = call.db().find(call.key(2), Use::kChange);
  if (target != nullptr && !is_of_type(call, *target, ValueType::kList)) return Moved::kRefused;
  move_element(call, ListView(**source), ends);
  return Moved::kYes;
}

std::optional<MoveEnds> read_ends(Call& call) {
  const auto from = read_end(call, 3);
  const auto to = from ? read_end(call, 4) : std::nullopt;
  return to ? std::optional(MoveEnds{*from, *to}) : std::nullopt;
}

constexpr MoveEnds kTailToHead{ListEnd::kTail, ListEnd::kHead};

void lmove(Call& call) {
  const auto ends = read_ends(call);
  if (ends && move_if_any(call, *ends) == Moved::kSourceEmpty) call.reply.null();
}

constexpr ArgSpec kLmoveArgs[] = {key_arg("source"), key_arg("destination", 1),
                                  one_of("wherefrom", kListEnds), one_of("whereto", kListEnds)};
constexpr CommandSpec kLmove{
    .name = "LMOVE",
    .summary = "Moves an element from an end of a list to an end of another.",
    .complexity = "O(1)",
    .since = "6.2.0",
    .group = Group::kList,
    .arity = exactly(5),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kList,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kDelete),
             key_at(2, key_use::kReadWrite | key_use::kInsert)},
    .args = kLmoveArgs,
    .handler = lmove,
};

void rpoplpush(Call& call) {
  if (move_if_any(call, kTailToHead) == Moved::kSourceEmpty) call.reply.null();
}

constexpr ArgSpec kRpoplpushArgs[] = {key_arg("source"), key_arg("destination", 1)};
constexpr CommandSpec kRpoplpush{
    .name = "RPOPLPUSH",
    .summary = "Moves the last element of a list to the front of another.",
    .complexity = "O(1)",
    .since = "1.2.0",
    .group = Group::kList,
    .arity = exactly(3),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kList,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kDelete),
             key_at(2, key_use::kReadWrite | key_use::kInsert)},
    .args = kRpoplpushArgs,
    .doc_flags = doc_flag::kDeprecated,
    .deprecated_since = "6.2.0",
    .replaced_by = "`LMOVE` from `RIGHT` to `LEFT`",
    .handler = rpoplpush,
};

// Moves an element, or blocks the client if the source is empty. The move is propagated as `effect`, the
// non-blocking form of the command.
void move_or_block(Call& call, const MoveEnds& ends, MonoTime until,
                   std::span<const std::string_view> effect) {
  switch (move_if_any(call, ends)) {
    case Moved::kYes: return call.propagate(effect);
    case Moved::kRefused: return;
    case Moved::kSourceEmpty: break;
  }
  if (!may_wait(call)) return call.reply.null();
  wait_for_keys(call, ValueType::kList, call.arguments.subspan(1, 1), until);
}

void blmove(Call& call) {
  const auto ends = read_ends(call);
  const auto until = ends ? read_timeout(call, 5) : std::nullopt;
  if (!until) return;
  const std::string_view effect[] = {"LMOVE", call.arg(1), call.arg(2), call.arg(3), call.arg(4)};
  move_or_block(call, *ends, *until, effect);
}

constexpr ArgSpec kBlmoveArgs[] = {key_arg("source"), key_arg("destination", 1),
                                   one_of("wherefrom", kListEnds), one_of("whereto", kListEnds),
                                   double_arg("timeout")};
constexpr CommandSpec kBlmove{
    .name = "BLMOVE",
    .summary = "Moves an element from an end of a list to an end of another; blocks if there is none.",
    .complexity = "O(1)",
    .since = "6.2.0",
    .group = Group::kList,
    .arity = exactly(6),
    .flags = flag::kWrite | flag::kDenyOom | flag::kBlocking,
    .acl_also = category::kList,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kDelete),
             key_at(2, key_use::kReadWrite | key_use::kInsert)},
    .args = kBlmoveArgs,
    .handler = blmove,
};

void brpoplpush(Call& call) {
  const auto until = read_timeout(call, 3);
  if (!until) return;
  const std::string_view effect[] = {"RPOPLPUSH", call.arg(1), call.arg(2)};
  move_or_block(call, kTailToHead, *until, effect);
}

constexpr ArgSpec kBrpoplpushArgs[] = {key_arg("source"), key_arg("destination", 1), double_arg("timeout")};
constexpr HistoryEntry kBrpoplpushHistory[] = {{"6.0.0", "`timeout` may have a fraction."}};
constexpr CommandSpec kBrpoplpush{
    .name = "BRPOPLPUSH",
    .summary = "Moves the last element of a list to the front of another; blocks if there is none.",
    .complexity = "O(1)",
    .since = "2.2.0",
    .group = Group::kList,
    .arity = exactly(4),
    .flags = flag::kWrite | flag::kDenyOom | flag::kBlocking,
    .acl_also = category::kList,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kDelete),
             key_at(2, key_use::kReadWrite | key_use::kInsert)},
    .args = kBrpoplpushArgs,
    .history = kBrpoplpushHistory,
    .doc_flags = doc_flag::kDeprecated,
    .deprecated_since = "6.2.0",
    .replaced_by = "`BLMOVE` from `RIGHT` to `LEFT`",
    .handler = brpoplpush,
};

}  // namespace

SpecList list_move_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kLmove, &kRpoplpush, &kBlmove, &kBrpoplpush};
  return kSpecs;
}

}  // namespace skein
