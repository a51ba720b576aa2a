// Implements SADD, SREM, SMOVE and SPOP.
#include <vector>

#include "family.h"

#include <skein/command/handling/reply_elements.h>
#include <skein/command/handling/sampling.h>
#include <skein/command/table/grammar.h>

namespace skein {

namespace {

void sadd(Call& call) {
  std::size_t added = 0;
  const bool done = edit_set(call, call.key(1), KeyEvent::kSadd, [&](SetEditor& set) {
    for (std::size_t i = 2; i < call.size(); ++i) added += set.put(call.arg(i)) ? 1 : 0;
    return added;
  });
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
    for (std::size_t i = 2; i < call.size() && !set.empty(); ++i) removed += set.erase(call.arg(i)) ? 1 : 0;
    return removed;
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
void propagate_srem(Call& call, const ReplyElements& members) {
  constexpr std::size_t kMaxSremArguments = 1024;
  std::vector<std::string_view> effect{"SREM", call.arg(1)};
  members.each([&](std::string_view member) {
    effect.push_back(member);
    if (effect.size() < kMaxSremArguments) return;
    call.propagate(effect);
    effect.resize(2);
  });
  if (effect.size() > 2) call.propagate(effect);
}

// Removes up to `count` random members and replies with them.
void pop_random(Call& call, std::size_t count) {
  ReplyElements taken;
  bool is_all = false;
  Random& random = call.keyspace.context().random;
  const bool done = edit_set(call, call.key(1), KeyEvent::kSpop, [&](SetEditor& set) -> std::size_t {
    if (set.empty()) return 0;
    is_all = count >= set.size();
    sample_distinct(SetView(*set.entry()), count, random,
                    [&](std::string_view member) { taken.add(member); });
    taken.each([&](std::string_view member) { set.erase(member); });
    return taken.size();
  });
  if (!done) return;
  if (is_all && call.size() > 2) {
    call.propagate({"DEL", call.arg(1)});
  } else if (taken.size() > 0) {
    propagate_srem(call, taken);
  }
  if (call.size() > 2) {
    call.reply.set(taken.size());
  } else if (taken.size() == 0) {
    call.reply.null();
  }
  taken.each([&](std::string_view member) { call.reply.bulk(member); });
}

void spop(Call& call) {
  if (call.size() == 2) return pop_random(call, 1);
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
