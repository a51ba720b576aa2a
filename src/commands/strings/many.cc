// MGET, MSET, MSETNX and MSETEX: many keys in one call.
#include "family.h"

#include <skein/command/handling/effect_unit.h>
#include <skein/command/handling/expiry_options.h>
#include <skein/command/handling/key_batch.h>
#include <skein/command/handling/options.h>
#include <skein/command/table/grammar.h>
#include <skein/keyspace/strings.h>

namespace skein {

namespace {

// Another type counts as missing: the reply has a place for each key and none for an error.
void mget(Call& call) {
  call.reply.array(call.size() - 1);
  Database& db = call.db();
  for_each_key(call, 1, 1, [&](const KeyRef& key, std::size_t) {
    const Entry* entry = db.find(key, Use::kRead);
    if (entry == nullptr || entry->type() != ValueType::kString) {
      call.reply.null();
      return;
    }
    Entry::Scratch scratch;
    call.reply.stored_bulk(entry->bytes(scratch));
  });
}

constexpr ArgSpec kMgetArgs[] = {multiple(key_arg())};
constexpr CommandSpec kMget{
    .name = "MGET",
    .summary = "Returns the strings stored at several keys.",
    .complexity = "O(N), N being the number of keys",
    .since = "1.0.0",
    .group = Group::kString,
    .arity = at_least(2),
    .flags = flag::kReadOnly | flag::kFast,
    .acl_also = category::kString,
    .keys = {keys_from(1, -1, 1, key_use::kReadOnly | key_use::kAccess)},
    .args = kMgetArgs,
    .tips = {"request_policy:multi_shard"},
    .handler = mget,
};

bool has_a_value_for_each_key(Call& call) {
  if (call.size() % 2 == 1) return true;
  call.reply.error(errors::wrong_arity(call.command.name));
  return false;
}

// Takes the memory of a large value instead of copying it, unless a later pair has the same key. That pair
// would free the memory before the command is propagated.
OwnedBytes take_final_value(const Call& call, std::size_t key) {
  constexpr std::size_t kMaxCompared = 256;
  if (call.arg(key + 1).size() < Call::kLargeArgument || call.size() - key > kMaxCompared) return {};
  for (std::size_t later = key + 2; later < call.size(); later += 2) {
    if (call.arg(later) == call.arg(key)) return {};
  }
  return call.take(key + 1);
}

void set_all(Call& call) {
  Database& db = call.db();
  for_each_key(call, 1, 2, [&](const KeyRef& key, std::size_t position) {
    set_string(db, key, call.arg(position + 1), OldExpiry::kDrop, KeyEvent::kSet,
               take_final_value(call, position));
  });
}

void mset(Call& call) {
  if (!has_a_value_for_each_key(call)) return;
  set_all(call);
  call.reply.ok();
}

constexpr ArgSpec kKeyAndValue[] = {key_arg(), text_arg("value")};
constexpr ArgSpec kMsetArgs[] = {multiple(block_arg("key_value", kKeyAndValue))};
constexpr CommandSpec kMset{
    .name = "MSET",
    .summary = "Stores strings at several keys atomically.",
    .complexity = "O(N), N being the number of keys",
    .since = "1.0.1",
    .group = Group::kString,
    .arity = at_least(3),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kString,
    .keys = {keys_from(1, -1, 2, key_use::kOverwrite | key_use::kUpdate)},
    .args = kMsetArgs,
    .tips = {"request_policy:multi_shard", "response_policy:all_succeeded"},
    .handler = mset,
};

void msetnx(Call& call) {
  if (!has_a_value_for_each_key(call)) return;
  bool any = false;
  Database& db = call.db();
  for_each_key(call, 1, 2,
               [&](const KeyRef& key, std::size_t) { any = any || db.find(key, Use::kChange) != nullptr; });
  if (!any) set_all(call);
  call.reply.integer(any ? 0 : 1);
}

constexpr CommandSpec kMsetnx{
    .name = "MSETNX",
    .summary = "Stores strings at several keys, or none when one of the keys exists.",
    .complexity = "O(N), N being the number of keys",
    .since = "1.0.1",
    .group = Group::kString,
    .arity = at_least(3),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kString,
    .keys = {keys_from(1, -1, 2, key_use::kOverwrite | key_use::kInsert)},
    .args = kMsetArgs,
    .tips = {"request_policy:multi_shard", "response_policy:agg_min"},
    .handler = msetnx,
};

constexpr ArgSpec kMsetexWords[] = {word_arg("nx", "NX"),
                                    word_arg("xx", "XX"),
                                    int_arg("seconds", "EX"),
                                    int_arg("milliseconds", "PX"),
                                    time_arg("unix-time-seconds", "EXAT"),
                                    time_arg("unix-time-milliseconds", "PXAT"),
                                    word_arg("keepttl", "KEEPTTL")};
constexpr ArgSpec kMsetexArgs[] = {int_arg("numkeys"), multiple(block_arg("data", kKeyAndValue)),
                                   optional(one_of("condition", std::span(kMsetexWords).first(2))),
                                   optional(one_of("expiration", std::span(kMsetexWords).subspan(2)))};
constexpr OptionTable kMsetexOptions(kMsetexArgs);
// The same rows, of which none excludes another: of `EX 1 EX 2` Redis hands on `EX 1 PXAT <moment>`.
constexpr OptionTable kMsetexOptionsOfPrimaries(kMsetexWords);

struct MsetexOptions {
  std::size_t end = 0;  // the position behind the last value
  std::optional<bool> wants_present;
  OldExpiry old_expiry = OldExpiry::kDrop;
  std::optional<UnixMillis> expiry;
};

// Nothing once it was refused.
std::optional<MsetexOptions> read_msetex(Call& call) {
  const auto count = parse_int64(call.arg(1));
  if (!count || *count < 1 || *count > INT32_MAX) {
    call.reply.error("ERR invalid numkeys value");
    return std::nullopt;
  }
  MsetexOptions wish{.end = 2 + 2 * static_cast<std::size_t>(*count)};
  if (wish.end > call.size()) {
    call.reply.error("ERR wrong number of key-value pairs");
    return std::nullopt;
  }
  std::optional<TimeArgument> time;
  Options given(call, call.origin == CallOrigin::kPrimary ? kMsetexOptionsOfPrimaries : kMsetexOptions,
                wish.end);
  while (given.next()) {
    switch (given.option()) {
      case kMsetexOptions["NX"]: wish.wants_present = false; break;
      case kMsetexOptions["XX"]: wish.wants_present = true; break;
      case kMsetexOptions["KEEPTTL"]: wish.old_expiry = OldExpiry::kKeep; break;
      default: time = TimeArgument{given.value(), expiry_form(given.word())};
    }
  }
  if (given.is_refused()) return std::nullopt;
  if (!time) return wish;
  wish.expiry = positive_moment(call, *time);
  return wish.expiry ? std::optional(wish) : std::nullopt;
}

void set_as_wished(Call& call, const MsetexOptions& wish, std::size_t position) {
  const KeyRef key = call.key(position);
  const std::string_view value = call.arg(position + 1);
  if (wish.expiry) {
    set_string_until(call.db(), key, value, *wish.expiry);
    return call.propagate({"SET", key.bytes, value, "PXAT", Digits{wish.expiry->value}});
  }
  set_string(call.db(), key, value, wish.old_expiry);
  if (wish.old_expiry == OldExpiry::kKeep) return call.propagate({"SET", key.bytes, value, "KEEPTTL"});
  call.propagate({"SET", key.bytes, value});
}

void msetex(Call& call) {
  const auto wish = read_msetex(call);
  if (!wish) return;
  if (wish->wants_present && call.origin != CallOrigin::kPrimary) {
    for (std::size_t i = 2; i < wish->end; i += 2) {
      const bool is_present = call.db().find(call.key(i), Use::kChange) != nullptr;
      if (is_present != *wish->wants_present) return call.reply.integer(0);
    }
  }
  const EffectUnit unit(call);
  for (std::size_t i = 2; i < wish->end; i += 2) set_as_wished(call, *wish, i);
  call.reply.integer(1);
}

constexpr CommandSpec kMsetex{
    .name = "MSETEX",
    .summary = "Stores strings at several keys with one expiry: all of them, or none.",
    .complexity = "O(N), N being the number of keys",
    .since = "8.4.0",
    .group = Group::kString,
    .arity = at_least(4),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kString,
    .keys = {KeySpec{.use = key_use::kOverwrite | key_use::kUpdate,
                     .index = 1,
                     .find = KeySpec::Find::kKeyNum,
                     .step = 2,
                     .first_after_count = 1}},
    .args = kMsetexArgs,
    .tips = {"request_policy:multi_shard", "response_policy:all_succeeded"},
    .handler = msetex,
    .unroutable = {},
};

}  // namespace

SpecList string_many_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kMget, &kMset, &kMsetex, &kMsetnx};
  return kSpecs;
}

}  // namespace skein
