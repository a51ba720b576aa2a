// Implements SADD, SREM, SMOVE and SPOP.
#include <algorithm>
#include <span>
#include <vector>

#include "family.h"

#include <skein/base/string_arena.h>
#include <skein/command/handling/sampling.h>
#include <skein/command/table/grammar.h>

namespace skein {

namespace {

void sadd(Call& call) {
  std::size_t added = 0;
  const bool done = edit_set(call, call.key(1), KeyEvent::kSadd,
                             [&](SetEditor& set) { return added = set.put_all(call.arguments.subspan(2)); });
  if (done) call.reply.integer(static_cast<std::int64_t>(added));
}

constexpr HistoryEntry kSaddHistory[] = {{"2.4.0", "Takes several members."}};
constexpr CommandSpec kSadd{
    .name = "SADD",
    .summary = "Adds members to a set.",
    .complexity = "O(N), N being the number of members given",
    .since = "1.0.0",
    .group = Group::kSet,
    .arity = at_least(3),
    .flags = flag::kWrite | flag::kDenyOom | flag::kFast,
    .acl_also = category::kSet,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kInsert)},
    .args = kSetMembersArgs,
    .history = kSaddHistory,
    .handler = sadd,
};

void srem(Call& call) {
  std::size_t removed = 0;
  const bool done = edit_set(call, call.key(1), KeyEvent::kSrem, [&](SetEditor& set) {
    return removed = set.erase_all(call.arguments.subspan(2));
  });
  if (done) call.reply.integer(static_cast<std::int64_t>(removed));
}

constexpr CommandSpec kSrem{
    .name = "SREM",
    .summary = "Removes members from a set, deleting the key if it becomes empty.",
    .complexity = "O(N), N being the number of members given",
    .since = "1.0.0",
    .group = Group::kSet,
    .arity = at_least(3),
    .flags = flag::kWrite | flag::kFast,
    .acl_also = category::kSet,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kDelete)},
    .args = kSetMembersArgs,
    .history = kSaddHistory,
    .handler = srem,
};

void smove(Call& call) {
  const KeyRef from = call.key(1);
  const KeyRef to = call.key(2);
  const std::string_view member = call.arg(3);
  const Entry* source = call.db().find(from, Use::kChange);
  // Look up the destination even if the source is missing, so that it is deleted if it has expired. This does
  // not invalidate `source`.
  const Entry* target = call.db().find(to, Use::kChange);
  if (source == nullptr) return call.reply.integer(0);
  if (!is_of_type(call, *source, ValueType::kSet)) return;
  if (target != nullptr && !is_of_type(call, *target, ValueType::kSet)) return;
  const bool has = SetView(*source).has(member);
  call.reply.integer(has ? 1 : 0);
  if (!has || source == target) return;
  edit_set(call, from, KeyEvent::kSrem, [&](SetEditor& set) { return set.erase(member) ? 1U : 0U; });
  edit_set(call, to, KeyEvent::kSadd, [&](SetEditor& set) { return set.put(member) ? 1U : 0U; });
}

constexpr ArgSpec kSmoveArgs[] = {key_arg("source"), key_arg("destination", 1), text_arg("member")};
constexpr CommandSpec kSmove{
    .name = "SMOVE",
    .summary = "Moves a member from one set to another.",
    .complexity = "O(1)",
    .since = "1.0.0",
    .group = Group::kSet,
    .arity = exactly(4),
    .flags = flag::kWrite | flag::kFast,
    .acl_also = category::kSet,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kDelete),
             key_at(2, key_use::kReadWrite | key_use::kInsert)},
    .args = kSmoveArgs,
    .handler = smove,
};

// Propagates SPOP as SREM commands, because a replica would choose different random members.
void propagate_srem(Call& call, std::span<const std::string_view> members) {
  constexpr std::size_t kMembersPerSrem = 1022;
  for (std::size_t first = 0; first < members.size(); first += kMembersPerSrem) {
    const auto some = members.subspan(first, std::min(kMembersPerSrem, members.size() - first));
    std::vector<std::string_view> effect(2 + some.size());
    effect[0] = "SREM";
    effect[1] = call.arg(1);
    std::copy(some.begin(), some.end(), effect.begin() + 2);
    call.propagate(effect);
  }
}

void pop_one_random(Call& call) {
  StringArena arena;
  std::optional<std::string_view> taken;
  const bool done = edit_set(call, call.key(1), KeyEvent::kSpop, [&](SetEditor& set) {
    if (set.entry() == nullptr) return 0U;
    SetView(*set.entry()).pick(call.keyspace.context().random, [&](std::string_view member) {
      taken = arena.add(member);
    });
    set.erase(*taken);
    return 1U;
  });
  if (!done) return;
  if (!taken) return call.reply.null();
  call.propagate({"SREM", call.arg(1), *taken});
  call.reply.bulk(*taken);
}

// Removes up to `count` random members and replies with them.
void pop_random(Call& call, std::size_t count) {
  StringArena arena;
  std::vector<std::string_view> taken;
  bool is_all = false;
  call.db().alter(call.key(1), KeyEvent::kSpop, [&](Entry* entry) -> Alteration {
    if (entry == nullptr) call.reply.set(0);
    if (entry == nullptr || !is_of_type(call, *entry, ValueType::kSet)) return {entry};
    const SetView view(*entry);
    is_all = count >= view.size();
    call.reply.set(std::min(count, view.size()));
    if (!is_all) taken.reserve(count);
    sample_distinct(view, count, call.keyspace.context().random, [&](std::string_view member) {
      call.reply.bulk(member);
      if (!is_all) taken.push_back(arena.add(member));
    });
    // Deleting the key is cheaper than erasing each member first.
    if (is_all) return {entry, view.size(), true};
    SetEditor set(call.arg(1), entry, call.db().value_rules());
    set.erase_all(taken);
    return {set.entry(), count};
  });
  is_all ? call.propagate({"DEL", call.arg(1)}) : propagate_srem(call, taken);
}

void spop(Call& call) {
  if (call.size() == 2) return pop_one_random(call);
  if (call.size() > 3) return call.reply.error(errors::kSyntax);
  if (const auto count = read_count(call, 2)) pop_random(call, *count);
}

constexpr ArgSpec kSpopArgs[] = {key_arg(), optional(since("3.2.0", int_arg("count")))};
constexpr HistoryEntry kSpopHistory[] = {{"3.2.0", "The `count` argument."}};
constexpr CommandSpec kSpop{
    .name = "SPOP",
    .summary = "Removes and returns random members of a set.",
    .complexity = "O(N), N being the number of members removed",
    .since = "1.0.0",
    .group = Group::kSet,
    .arity = at_least(2),
    .flags = flag::kWrite | flag::kFast,
    .acl_also = category::kSet,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kDelete)},
    .args = kSpopArgs,
    .tips = {"nondeterministic_output"},
    .history = kSpopHistory,
    .handler = spop,
};

}  // namespace

SpecList set_change_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kSadd, &kSrem, &kSmove, &kSpop};
  return kSpecs;
}

}  // namespace skein
