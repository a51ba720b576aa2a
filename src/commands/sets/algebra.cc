// Intersection, union and difference of sets: SINTER, SUNION, SDIFF, their STORE forms, and SINTERCARD.
#include <optional>
#include <utility>
#include <vector>

#include "family.h"

#include <skein/command/table/grammar.h>
#include <skein/keyspace/set_algebra.h>

namespace skein {

namespace {

// Looks up the keys in the arguments from `first` to `end`. Returns nullopt after replying with WRONGTYPE.
std::optional<SetAlgebra> read_set_operands(Call& call, SetOperation operation, std::size_t first,
                                            std::size_t end) {
  std::vector<SetOperand> operands;
  operands.reserve(end - first);
  for (std::size_t i = first; i < end; ++i) {
    const Entry* entry = call.db().find(call.key(i), Use::kRead);
    if (entry != nullptr && !is_of_type(call, *entry, ValueType::kSet)) return std::nullopt;
    operands.emplace_back(entry);
  }
  return std::make_optional<SetAlgebra>(operation, std::move(operands), call.db().value_rules().hash_seed);
}

void reply_set_result(Call& call, SetOperation operation) {
  auto algebra = read_set_operands(call, operation, 1, call.size());
  if (!algebra) return;
  if (const auto numbers = algebra->integers()) {
    call.reply.set(numbers->size());
    for (const std::int64_t number : *numbers) call.reply.bulk_integer(number);
    return;
  }
  const auto members = algebra->members();
  call.reply.set(members.size());
  for (std::size_t i = 0; i < members.size(); ++i) {
    if (i + 16 < members.size()) __builtin_prefetch(members[i + 16].member.data());
    call.reply.bulk(members[i].member);
  }
}

void store_set_result(Call& call, SetOperation operation, KeyEvent event) {
  auto algebra = read_set_operands(call, operation, 2, call.size());
  if (!algebra) return;
  const KeyRef target = call.key(1);
  const ValueRules& rules = call.db().value_rules();
  OwnedEntry entry;
  if (const auto numbers = algebra->integers(); !numbers) {
    entry.reset(create_set(target.bytes, algebra->members(), rules));
  } else if (!numbers->empty()) {
    entry.reset(create_set(target.bytes, packed::make_intset(*numbers), std::nullopt, rules));
  }
  const std::size_t size = entry != nullptr ? SetView(*entry).size() : 0;
  store_value(call, target, std::move(entry), event);
  call.reply.integer(static_cast<std::int64_t>(size));
}

void sinter(Call& call) { reply_set_result(call, SetOperation::kInter); }

constexpr ArgSpec kSinterArgs[] = {multiple(key_arg())};
constexpr CommandSpec kSinter{
    .name = "SINTER",
    .summary = "Returns the members that several sets have in common.",
    .complexity = "O(N*M), N being the size of the smallest set and M the number of sets",
    .since = "1.0.0",
    .group = Group::kSet,
    .arity = at_least(2),
    .flags = flag::kReadOnly,
    .acl_also = category::kSet,
    .keys = {keys_from(1, -1, 1, key_use::kReadOnly | key_use::kAccess)},
    .args = kSinterArgs,
    .tips = {"nondeterministic_output_order"},
    .handler = sinter,
};

void sinterstore(Call& call) { store_set_result(call, SetOperation::kInter, KeyEvent::kSinterstore); }

constexpr ArgSpec kSinterstoreArgs[] = {key_arg("destination"), multiple(key_arg("key", 1))};
constexpr CommandSpec kSinterstore{
    .name = "SINTERSTORE",
    .summary = "Stores the members that several sets have in common as a set.",
    .complexity = "O(N*M), N being the size of the smallest set and M the number of sets",
    .since = "1.0.0",
    .group = Group::kSet,
    .arity = at_least(3),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kSet,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kUpdate),
             keys_from(2, -1, 1, key_use::kReadOnly | key_use::kAccess)},
    .args = kSinterstoreArgs,
    .handler = sinterstore,
};

void sunion(Call& call) { reply_set_result(call, SetOperation::kUnion); }

constexpr CommandSpec kSunion = kSinter.variant({
    .name = "SUNION",
    .summary = "Returns the members of several sets, each once.",
    .complexity = "O(N), N being the sum of the sets' sizes",
    .handler = sunion,
});

void sunionstore(Call& call) { store_set_result(call, SetOperation::kUnion, KeyEvent::kSunionstore); }

constexpr CommandSpec kSunionstore{
    .name = "SUNIONSTORE",
    .summary = "Stores the members of several sets as one set.",
    .complexity = "O(N), N being the sum of the sets' sizes",
    .since = "1.0.0",
    .group = Group::kSet,
    .arity = at_least(3),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kSet,
    .keys = {key_at(1, key_use::kOverwrite | key_use::kUpdate),
             keys_from(2, -1, 1, key_use::kReadOnly | key_use::kAccess)},
    .args = kSinterstoreArgs,
    .handler = sunionstore,
};

void sdiff(Call& call) { reply_set_result(call, SetOperation::kDiff); }

constexpr CommandSpec kSdiff = kSunion.variant({
    .name = "SDIFF",
    .summary = "Returns the members of the first set that none of the others has.",
    .handler = sdiff,
});

void sdiffstore(Call& call) { store_set_result(call, SetOperation::kDiff, KeyEvent::kSdiffstore); }

constexpr CommandSpec kSdiffstore = kSunionstore.variant({
    .name = "SDIFFSTORE",
    .summary = "Stores the members of the first set that none of the others has as a set.",
    .handler = sdiffstore,
});

// Parses SINTERCARD's LIMIT option, and returns SIZE_MAX for no limit. Replies with an error and returns
// nullopt if it is invalid.
std::optional<std::size_t> read_limit(Call& call, std::size_t first) {
  std::size_t limit = 0;
  for (std::size_t i = first; i < call.size(); i += 2) {
    if (!call.is_word(i, "limit") || i + 1 == call.size()) {
      call.reply.error(errors::kSyntax);
      return std::nullopt;
    }
    const auto given = parse_int64(call.arg(i + 1));
    if (!given || *given < 0) {
      call.reply.error(errors::kNegativeLimit);
      return std::nullopt;
    }
    limit = static_cast<std::size_t>(*given);
  }
  return limit == 0 ? SIZE_MAX : limit;
}

void sintercard(Call& call) {
  const auto keys = read_key_count(call, 1);
  if (!keys) return;
  const std::size_t end = 2 + *keys;
  const auto limit = read_limit(call, end);
  if (!limit) return;
  auto algebra = read_set_operands(call, SetOperation::kInter, 2, end);
  if (algebra) call.reply.integer(static_cast<std::int64_t>(algebra->count(*limit)));
}

constexpr ArgSpec kSintercardArgs[] = {int_arg("numkeys"), multiple(key_arg()),
                                       optional(int_arg("limit", "LIMIT"))};
constexpr CommandSpec kSintercard{
    .name = "SINTERCARD",
    .summary = "Counts the members that several sets have in common.",
    .complexity = "O(N*M), N being the size of the smallest set and M the number of sets",
    .since = "7.0.0",
    .group = Group::kSet,
    .arity = at_least(3),
    .flags = flag::kReadOnly,
    .acl_also = category::kSet,
    .keys = {counted_keys(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kSintercardArgs,
    .handler = sintercard,
    .unroutable = {},
};

}  // namespace

SpecList set_algebra_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kSinter,      &kSinterstore, &kSintercard, &kSunion,
                                                  &kSunionstore, &kSdiff,       &kSdiffstore};
  return kSpecs;
}

}  // namespace skein
