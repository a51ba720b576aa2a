// Implements SISMEMBER, SMISMEMBER, SCARD, SMEMBERS, SRANDMEMBER and SSCAN.
#include "family.h"

#include <skein/command/handling/sampling.h>
#include <skein/command/handling/scan_options.h>
#include <skein/command/table/grammar.h>
#include <skein/command/table/spec_list.h>
#include <skein/commands/sets/specs.h>
#include <skein/keyspace/member_lookup.h>

namespace skein {

namespace {

void sismember(Call& call) {
  const Entry* entry = read_set(call, [&] { call.reply.integer(0); });
  if (entry != nullptr) call.reply.integer(SetView(*entry).has(call.arg(2)) ? 1 : 0);
}

constexpr ArgSpec kSismemberArgs[] = {key_arg(), text_arg("member")};
constexpr CommandSpec kSismember{
    .name = "SISMEMBER",
    .summary = "Checks whether a set has a member.",
    .complexity = "O(1)",
    .since = "1.0.0",
    .group = Group::kSet,
    .arity = exactly(3),
    .flags = flag::kReadOnly | flag::kFast,
    .acl_also = category::kSet,
    .keys = {key_at(1, key_use::kReadOnly)},
    .args = kSismemberArgs,
    .handler = sismember,
};

void smismember(Call& call) {
  const std::size_t count = call.size() - 2;
  const Entry* entry = read_set(call, [&] {
    call.reply.array(count);
    for (std::size_t i = 0; i < count; ++i) call.reply.integer(0);
  });
  if (entry == nullptr) return;
  call.reply.array(count);
  MemberLookup(*entry).find_each(
      count, [&](std::size_t i) { return call.arg(2 + i); },
      [&](std::size_t, std::optional<double> score) { call.reply.integer(score ? 1 : 0); });
}

constexpr CommandSpec kSmismember{
    .name = "SMISMEMBER",
    .summary = "Checks for each of several members whether a set has it.",
    .complexity = "O(N), N being the number of members given",
    .since = "6.2.0",
    .group = Group::kSet,
    .arity = at_least(3),
    .flags = flag::kReadOnly | flag::kFast,
    .acl_also = category::kSet,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kSetMembersArgs,
    .handler = smismember,
};

void scard(Call& call) {
  const Entry* entry = read_set(call, [&] { call.reply.integer(0); });
  if (entry != nullptr) call.reply.integer(static_cast<std::int64_t>(SetView(*entry).size()));
}

constexpr CommandSpec kScard{
    .name = "SCARD",
    .summary = "Returns how many members a set has.",
    .complexity = "O(1)",
    .since = "1.0.0",
    .group = Group::kSet,
    .arity = exactly(2),
    .flags = flag::kReadOnly | flag::kFast,
    .acl_also = category::kSet,
    .keys = {key_at(1, key_use::kReadOnly)},
    .args = kKeyOnly,
    .handler = scard,
};

void smembers(Call& call) {
  const Entry* entry = read_set(call, [&] { call.reply.set(0); });
  if (entry == nullptr) return;
  const SetView set(*entry);
  call.reply.set(set.size());
  set.each([&](std::string_view member) { call.reply.bulk(member); });
}

constexpr CommandSpec kSmembers{
    .name = "SMEMBERS",
    .summary = "Returns all members of a set.",
    .complexity = "O(N), N being the size of the set",
    .since = "1.0.0",
    .group = Group::kSet,
    .arity = exactly(2),
    .flags = flag::kReadOnly,
    .acl_also = category::kSet,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kKeyOnly,
    .tips = {"nondeterministic_output_order"},
    .handler = smembers,
};

void srandmember(Call& call) { reply_random<SetView>(call, ValueType::kSet, {}); }

constexpr ArgSpec kSrandmemberArgs[] = {key_arg(), optional(since("2.6.0", int_arg("count")))};
constexpr HistoryEntry kSrandmemberHistory[] = {{"2.6.0", "The `count` argument."}};
constexpr CommandSpec kSrandmember{
    .name = "SRANDMEMBER",
    .summary = "Returns randomly chosen members of a set.",
    .complexity = "O(N), N being the number of members returned",
    .since = "1.0.0",
    .group = Group::kSet,
    .arity = at_least(2),
    .flags = flag::kReadOnly,
    .acl_also = category::kSet,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kSrandmemberArgs,
    .tips = {"nondeterministic_output"},
    .history = kSrandmemberHistory,
    .handler = srandmember,
};

void sscan(Call& call) { scan_collection<SetView>(call, ValueType::kSet); }

constexpr ArgSpec kSscanArgs[] = {key_arg(), int_arg("cursor"), optional(pattern_arg("pattern", "MATCH")),
                                  optional(int_arg("count", "COUNT"))};
constexpr CommandSpec kSscan{
    .name = "SSCAN",
    .summary = "Scans the members of a set with a cursor.",
    .complexity = "O(1) a step, O(N) for the whole walk, N being the size of the set",
    .since = "2.8.0",
    .group = Group::kSet,
    .arity = at_least(3),
    .flags = flag::kReadOnly,
    .acl_also = category::kSet,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kSscanArgs,
    .tips = {"nondeterministic_output"},
    .handler = sscan,
};

}  // namespace

SpecList set_read_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kSismember, &kSmismember,  &kScard,
                                                  &kSmembers,  &kSrandmember, &kSscan};
  return kSpecs;
}

SpecList set_commands() {
  static const auto all = joined({set_change_commands(), set_read_commands(), set_algebra_commands()});
  return all;
}

}  // namespace skein
