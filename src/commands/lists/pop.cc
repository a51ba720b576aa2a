// Implements LPOP, RPOP, LMPOP and their blocking forms, BLPOP, BRPOP and BLMPOP.
#include "family.h"

#include <skein/command/handling/blocking.h>
#include <skein/command/table/grammar.h>

namespace skein {

std::optional<ListEnd> read_end(Call& call, std::size_t position) {
  if (call.is_word(position, "left")) return ListEnd::kHead;
  if (call.is_word(position, "right")) return ListEnd::kTail;
  call.reply.error(errors::kSyntax);
  return std::nullopt;
}

namespace {

// Pops `count` elements and adds each to the reply. The caller must ensure that the list has that many.
void pop_elements(Call& call, ListEditor& list, ListEnd end, std::size_t count) {
  const bool from_tail = end == ListEnd::kTail;
  const std::size_t size = list.size();
  ListView::Scratch scratch;
  ListView(*list.entry())
      .walk(from_tail ? size - 1 : 0, count, from_tail, [&](const packed::Element& element) {
        call.reply.bulk(element.bytes(scratch));
        return true;
      });
  list.erase(from_tail ? size - count : 0, count);
}

void list_pop(Call& call, ListEnd end) {
  if (call.size() > 3) return call.reply.error(errors::wrong_arity(call.command.name));
  const bool is_counted = call.size() == 3;
  const auto wanted = is_counted ? read_count(call, 2) : std::optional<std::size_t>(1);
  if (!wanted) return;
  edit_list(call, call.key(1), pop_event(end), [&](ListEditor& list) -> std::size_t {
    if (list.empty()) {
      is_counted ? call.reply.null_array() : call.reply.null();
      return 0;
    }
    const std::size_t count = std::min(*wanted, list.size());
    if (is_counted) call.reply.array(count);
    if (count > 0) pop_elements(call, list, end, count);
    return count;
  });
}

void lpop(Call& call) { list_pop(call, ListEnd::kHead); }

constexpr ArgSpec kLpopArgs[] = {key_arg(), optional(since("6.2.0", int_arg("count")))};
constexpr HistoryEntry kLpopHistory[] = {{"6.2.0", "The `count` argument."}};
constexpr CommandSpec kLpop{
    .name = "LPOP",
    .summary = "Removes the first elements of a list and returns them.",
    .complexity = "O(N), N being the number of elements removed",
    .since = "1.0.0",
    .group = Group::kList,
    .arity = at_least(2),
    .flags = flag::kWrite | flag::kFast,
    .acl_also = category::kList,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kDelete)},
    .args = kLpopArgs,
    .history = kLpopHistory,
    .handler = lpop,
};

void rpop(Call& call) { list_pop(call, ListEnd::kTail); }

constexpr CommandSpec kRpop = kLpop.variant({
    .name = "RPOP",
    .summary = "Removes the last elements of a list and returns them.",
    .history = kLpopHistory,
    .handler = rpop,
});

std::string_view list_pop_name(ListEnd end) { return end == ListEnd::kHead ? "LPOP" : "RPOP"; }

// Implements BLPOP and BRPOP, which are propagated as an LPOP or RPOP of the key that was served.
void blocking_list_pop(Call& call, ListEnd end) {
  const std::size_t last = call.size() - 1;
  const auto until = read_timeout(call, last);
  if (!until) return;
  const bool is_answered = take_from_first(call, 1, last, ValueType::kList, [&](const KeyRef& key) {
    edit_list(call, key, pop_event(end), [&](ListEditor& list) {
      call.reply.array(2);
      call.reply.bulk(key.bytes);
      pop_elements(call, list, end, 1);
      return 1U;
    });
    call.propagate({list_pop_name(end), key.bytes});
  });
  if (!is_answered) wait_for_keys(call, ValueType::kList, call.arguments.subspan(1, last - 1), *until);
}

void blpop(Call& call) { blocking_list_pop(call, ListEnd::kHead); }

constexpr ArgSpec kBlpopArgs[] = {multiple(key_arg()), double_arg("timeout")};
constexpr HistoryEntry kBlpopHistory[] = {{"6.0.0", "`timeout` may have a fraction."}};
constexpr CommandSpec kBlpop{
    .name = "BLPOP",
    .summary = "Removes the first element of the first non-empty list; blocks if all are empty.",
    .complexity = "O(N), N being the number of keys",
    .since = "2.0.0",
    .group = Group::kList,
    .arity = at_least(3),
    .flags = flag::kWrite | flag::kBlocking,
    .acl_also = category::kList,
    .keys = {keys_from(1, -2, 1, key_use::kReadWrite | key_use::kAccess | key_use::kDelete)},
    .args = kBlpopArgs,
    .history = kBlpopHistory,
    .handler = blpop,
};

void brpop(Call& call) { blocking_list_pop(call, ListEnd::kTail); }

constexpr CommandSpec kBrpop = kBlpop.variant({
    .name = "BRPOP",
    .summary = "Removes the last element of the first non-empty list; blocks if all are empty.",
    .history = kBlpopHistory,
    .handler = brpop,
});

// Pops from the first non-empty list for LMPOP or BLMPOP. Returns false without replying if all lists are
// empty.
bool list_multi_pop(Call& call, const MultiPopOptions& options) {
  const ListEnd end = options.is_second_end ? ListEnd::kTail : ListEnd::kHead;
  const std::size_t keys_end = options.first_key + options.keys;
  return take_from_first(call, options.first_key, keys_end, ValueType::kList, [&](const KeyRef& key) {
    std::size_t count = 0;
    edit_list(call, key, pop_event(end), [&](ListEditor& list) {
      count = std::min(options.count, list.size());
      call.reply.array(2);
      call.reply.bulk(key.bytes);
      call.reply.array(count);
      pop_elements(call, list, end, count);
      return count;
    });
    call.propagate({list_pop_name(end), key.bytes, Digits{static_cast<std::int64_t>(count)}});
  });
}

void lmpop(Call& call) {
  const auto options = read_multi_pop_options(call, 1, "left", "right");
  if (options && !list_multi_pop(call, *options)) call.reply.null_array();
}

constexpr ArgSpec kLmpopArgs[] = {int_arg("numkeys"), multiple(key_arg()), one_of("where", kListEnds),
                                  optional(int_arg("count", "COUNT"))};
constexpr CommandSpec kLmpop{
    .name = "LMPOP",
    .summary = "Removes elements from the first non-empty list, and returns them.",
    .complexity = "O(N+M), N being the number of keys and M the number of elements removed",
    .since = "7.0.0",
    .group = Group::kList,
    .arity = at_least(4),
    .flags = flag::kWrite,
    .acl_also = category::kList,
    .keys = {counted_keys(1, key_use::kReadWrite | key_use::kAccess | key_use::kDelete)},
    .args = kLmpopArgs,
    .handler = lmpop,
    .unroutable = {},
};

void blmpop(Call& call) {
  const auto options = read_multi_pop_options(call, 2, "left", "right");
  const auto until = options ? read_timeout(call, 1) : std::nullopt;
  if (!until || list_multi_pop(call, *options)) return;
  wait_for_keys(call, ValueType::kList, call.arguments.subspan(options->first_key, options->keys), *until);
}

constexpr ArgSpec kBlmpopArgs[] = {double_arg("timeout"), int_arg("numkeys"), multiple(key_arg()),
                                   one_of("where", kListEnds), optional(int_arg("count", "COUNT"))};
constexpr CommandSpec kBlmpop{
    .name = "BLMPOP",
    .summary = "Removes elements from the first non-empty list; blocks if all are empty.",
    .complexity = "O(N+M), N being the number of keys and M the number of elements removed",
    .since = "7.0.0",
    .group = Group::kList,
    .arity = at_least(5),
    .flags = flag::kWrite | flag::kBlocking,
    .acl_also = category::kList,
    .keys = {counted_keys(2, key_use::kReadWrite | key_use::kAccess | key_use::kDelete)},
    .args = kBlmpopArgs,
    .handler = blmpop,
    .unroutable = {},
};

}  // namespace

SpecList list_pop_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kLpop, &kRpop, &kBlpop, &kBrpop, &kLmpop, &kBlmpop};
  return kSpecs;
}

}  // namespace skein
