// DEL, UNLINK, EXISTS, TOUCH, TYPE. Joins the family's other files: expiry.cc and so on.
#include "family.h"

#include <skein/command/handling/key_batch.h>
#include <skein/command/table/grammar.h>
#include <skein/command/table/spec_list.h>
#include <skein/commands/keys/specs.h>

namespace skein {

namespace {

constexpr ArgSpec kManyKeys[] = {multiple(key_arg())};
constexpr FixedList<std::string_view, 4> kSummedOverShards{"request_policy:multi_shard",
                                                           "response_policy:agg_sum"};

// Answers for how many of the keys `counts` says yes.
template <typename Counts>
void count_keys(Call& call, Counts&& counts) {
  std::int64_t found = 0;
  Database& db = call.db();
  for_each_key(call, 1, 1, [&](const KeyRef& key, std::size_t) { found += counts(db, key) ? 1 : 0; });
  call.reply.integer(found);
}

void del(Call& call) {
  count_keys(call, [](Database& db, const KeyRef& key) { return db.erase(key); });
}

constexpr CommandSpec kDel{
    .name = "DEL",
    .summary = "Deletes keys.",
    .complexity = "O(N), N being the number of keys and of the elements in their collections",
    .since = "1.0.0",
    .group = Group::kGeneric,
    .arity = at_least(2),
    .flags = flag::kWrite,
    .acl_also = category::kKeyspace,
    .keys = {keys_from(1, -1, 1, key_use::kRemove | key_use::kDelete)},
    .args = kManyKeys,
    .tips = kSummedOverShards,
    .handler = del,
};

// A string is freed in one step, so there is nothing to leave to another thread.
constexpr CommandSpec kUnlink{
    .name = "UNLINK",
    .summary = "Deletes keys, freeing large values in the background.",
    .complexity = "O(N), N being the number of keys; elements of collections are freed in the background",
    .since = "4.0.0",
    .group = Group::kGeneric,
    .arity = at_least(2),
    .flags = flag::kWrite | flag::kFast,
    .acl_also = category::kKeyspace,
    .keys = {keys_from(1, -1, 1, key_use::kRemove | key_use::kDelete)},
    .args = kManyKeys,
    .tips = kSummedOverShards,
    .handler = del,
};

void exists(Call& call) {
  count_keys(call, [](Database& db, const KeyRef& key) { return db.find(key, Use::kInspect) != nullptr; });
}

constexpr HistoryEntry kExistsHistory[] = {{"3.0.3", "Takes several keys."}};
constexpr CommandSpec kExists{
    .name = "EXISTS",
    .summary = "Counts how many of the keys exist; a key named twice counts twice.",
    .complexity = "O(N), N being the number of keys",
    .since = "1.0.0",
    .group = Group::kGeneric,
    .arity = at_least(2),
    .flags = flag::kReadOnly | flag::kFast,
    .acl_also = category::kKeyspace,
    .keys = {keys_from(1, -1, 1, key_use::kReadOnly)},
    .args = kManyKeys,
    .tips = kSummedOverShards,
    .history = kExistsHistory,
    .handler = exists,
};

void touch(Call& call) {
  call.keyspace.context().caller_no_touch = false;  // also after CLIENT NO-TOUCH
  count_keys(call, [](Database& db, const KeyRef& key) { return db.find(key, Use::kRead) != nullptr; });
}

constexpr CommandSpec kTouch = kExists.variant({
    .name = "TOUCH",
    .summary = "Marks keys as used just now; returns how many of them exist.",
    .since = "3.2.1",
    .handler = touch,
});

void type(Call& call) {
  const Entry* entry = call.db().find(call.key(1), Use::kInspect);
  call.reply.status(entry != nullptr ? name_of(entry->type()) : "none");
}

constexpr CommandSpec kType{
    .name = "TYPE",
    .summary = "Returns a key's data type.",
    .complexity = "O(1)",
    .since = "1.0.0",
    .group = Group::kGeneric,
    .arity = exactly(2),
    .flags = flag::kReadOnly | flag::kFast,
    .acl_also = category::kKeyspace,
    .keys = {key_at(1, key_use::kReadOnly)},
    .args = kKeyOnly,
    .handler = type,
};

}  // namespace

SpecList key_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kDel, &kUnlink, &kExists, &kTouch, &kType};
  static const auto all = joined({kSpecs, key_expiry_commands(), key_move_commands(), key_scan_commands(),
                                  key_object_commands(), key_sort_commands()});
  return all;
}

}  // namespace skein
