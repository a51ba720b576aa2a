// Implements HGETALL, HKEYS, HVALS, HSCAN and HRANDFIELD.
#include "family.h"

#include <skein/command/handling/sampling.h>
#include <skein/command/handling/scan_options.h>
#include <skein/command/table/grammar.h>
#include <skein/command/table/spec_list.h>
#include <skein/commands/hashes/specs.h>

namespace skein {

namespace {

void hgetall(Call& call) {
  const Entry* entry = read_hash(call, [&] { call.reply.map(0); });
  if (entry == nullptr) return;
  const auto hash = view_of<HashView>(call, *entry);
  call.reply.map(hash.size());
  hash.each([&](std::string_view field, std::string_view value) {
    call.reply.bulk(field);
    call.reply.bulk(value);
  });
}

constexpr CommandSpec kHgetall{
    .name = "HGETALL",
    .summary = "Returns all fields of a hash with their values.",
    .complexity = "O(N), N being the size of the hash",
    .since = "2.0.0",
    .group = Group::kHash,
    .arity = exactly(2),
    .flags = flag::kReadOnly,
    .acl_also = category::kHash,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kKeyOnly,
    .tips = {"nondeterministic_output_order"},
    .handler = hgetall,
};

void hkeys(Call& call) {
  const Entry* entry = read_hash(call, [&] { call.reply.array(0); });
  if (entry == nullptr) return;
  const auto hash = view_of<HashView>(call, *entry);
  call.reply.array(hash.size());
  hash.each([&](std::string_view field, std::string_view) { call.reply.bulk(field); });
}

constexpr CommandSpec kHkeys = kHgetall.variant({
    .name = "HKEYS",
    .summary = "Returns the names of all fields of a hash.",
    .handler = hkeys,
});

void hvals(Call& call) {
  const Entry* entry = read_hash(call, [&] { call.reply.array(0); });
  if (entry == nullptr) return;
  const auto hash = view_of<HashView>(call, *entry);
  call.reply.array(hash.size());
  hash.each([&](std::string_view, std::string_view value) { call.reply.bulk(value); });
}

constexpr CommandSpec kHvals = kHgetall.variant({
    .name = "HVALS",
    .summary = "Returns the values of all fields of a hash.",
    .handler = hvals,
});

void hscan(Call& call) {
  scan_collection<HashView>(call, ValueType::kHash,
                            [](ReplyWriter& reply, const HashView&, std::string_view value) {
                              reply.bulk(value);
                            });
}

constexpr ArgSpec kHscanArgs[] = {key_arg(), int_arg("cursor"), optional(pattern_arg("pattern", "MATCH")),
                                  optional(int_arg("count", "COUNT")),
                                  optional(since("7.4.0", word_arg("novalues", "NOVALUES")))};
constexpr CommandSpec kHscan{
    .name = "HSCAN",
    .summary = "Scans the fields of a hash with a cursor.",
    .complexity = "O(1) a step, O(N) for the whole walk, N being the size of the hash",
    .since = "2.8.0",
    .group = Group::kHash,
    .arity = at_least(3),
    .flags = flag::kReadOnly,
    .acl_also = category::kHash,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kHscanArgs,
    .tips = {"nondeterministic_output"},
    .handler = hscan,
};

void hrandfield(Call& call) {
  reply_random<HashView>(call, ValueType::kHash, "withvalues",
                         [](ReplyWriter& reply, std::string_view value) { reply.bulk(value); });
}

constexpr ArgSpec kHrandfieldOptions[] = {int_arg("count"), optional(word_arg("withvalues", "WITHVALUES"))};
constexpr ArgSpec kHrandfieldArgs[] = {key_arg(), optional(block_arg("options", kHrandfieldOptions))};
constexpr CommandSpec kHrandfield{
    .name = "HRANDFIELD",
    .summary = "Returns randomly chosen fields of a hash.",
    .complexity = "O(N), N being the number of fields returned",
    .since = "6.2.0",
    .group = Group::kHash,
    .arity = at_least(2),
    .flags = flag::kReadOnly,
    .acl_also = category::kHash,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kHrandfieldArgs,
    .tips = {"nondeterministic_output"},
    .handler = hrandfield,
};

}  // namespace

SpecList hash_all_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kHgetall, &kHkeys, &kHvals, &kHscan, &kHrandfield};
  return kSpecs;
}

SpecList hash_commands() {
  static const auto all =
      joined({hash_set_commands(), hash_get_commands(), hash_all_commands(), hash_number_commands(),
              hash_expiry_commands(), hash_with_expiry_commands()});
  return all;
}

}  // namespace skein
