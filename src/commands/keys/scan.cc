// The commands that tell which keys there are: KEYS, SCAN, RANDOMKEY.
#include <vector>

#include "family.h"

#include <skein/acl/verdict.h>
#include <skein/command/handling/scan_options.h>
#include <skein/command/table/grammar.h>

namespace skein {

namespace {

bool hides_keys(const Call& call) {
  return call.session.shuts(gate::kRights) && call.node.settings.acl_filter_keys;
}

bool may_be_told(const Call& call, std::string_view key) {
  return !hides_keys(call) || may_read_key(*call.session.user, key);
}

// Expired keys are left out and left alone: removing them is not this command's work.
void keys(Call& call) {
  const std::string_view pattern = call.arg(1);
  const bool all = pattern == "*";
  std::vector<const Entry*> found;
  call.db().for_each([&](const Entry& entry) {
    if ((all || glob_match(pattern, entry.key())) && !entry.expired_at(call.now.wall) &&
        may_be_told(call, entry.key()))
      found.push_back(&entry);
  });
  call.reply.array(found.size());
  for (const Entry* entry : found) call.reply.bulk(entry->key());
}

constexpr ArgSpec kKeysArgs[] = {pattern_arg("pattern")};
constexpr CommandSpec kKeys{
    .name = "KEYS",
    .summary = "Returns all keys that match a pattern.",
    .complexity = "O(N), N being the number of keys in the database",
    .since = "1.0.0",
    .group = Group::kGeneric,
    .arity = exactly(2),
    .flags = flag::kReadOnly,
    .acl_also = category::kKeyspace | category::kDangerous,
    .args = kKeysArgs,
    .tips = {"request_policy:all_shards", "nondeterministic_output_order"},
    .handler = keys,
};

// Whether SCAN shows a key. With TYPE the key is looked up, which counts as in redis.
bool is_shown(Database& db, std::string_view name, const ScanOptions& options) {
  const KeyRef key = db.ref(name);
  const Entry* entry = options.type ? db.find(key, Use::kInspect) : db.find(key, Use::kCheck);
  return entry != nullptr && (!options.type || equals_ignore_case(*options.type, name_of(entry->type())));
}

void scan(Call& call) {
  const auto cursor = parse_cursor(call.arg(1));
  if (!cursor) {
    call.reply.error(errors::kInvalidCursor);
    return;
  }
  const auto options = parse_scan_options(call, 2, true);
  if (!options) return;
  // Looking at a key may remove it because it has expired, so names are taken first.
  Database& db = call.db();
  std::vector<std::string> names;
  const std::uint64_t next = db.scan(*cursor, options->count, [&](const Entry& entry) {
    if (options->wants(entry.key()) && may_be_told(call, entry.key())) names.emplace_back(entry.key());
  });
  std::erase_if(names, [&](const std::string& name) { return !is_shown(db, name, *options); });
  call.reply.array(2);
  call.reply.bulk(fmt::format_int(next).c_str());
  call.reply.array(names.size());
  for (const auto& name : names) call.reply.bulk(name);
}

constexpr ArgSpec kScanArgs[] = {int_arg("cursor"), optional(pattern_arg("pattern", "MATCH")),
                                 optional(int_arg("count", "COUNT")),
                                 optional(since("6.0.0", text_arg("type", "TYPE")))};
constexpr HistoryEntry kScanHistory[] = {{"6.0.0", "`TYPE`."}};
constexpr CommandSpec kScan{
    .name = "SCAN",
    .summary = "Scans the keys of the database with a cursor.",
    .complexity = "O(1) a step, O(N) for the whole walk, N being the number of keys",
    .since = "2.8.0",
    .group = Group::kGeneric,
    .arity = at_least(2),
    .flags = flag::kReadOnly,
    .acl_also = category::kKeyspace,
    .args = kScanArgs,
    .tips = {"nondeterministic_output", "request_policy:special"},
    .history = kScanHistory,
    .handler = scan,
};

// A user that may not call KEYS must not cost as much by this: of a large database only so many keys are
// tried.
const Entry* random_readable_entry(Call& call) {
  constexpr std::size_t kMostLookedAt = 10'000;
  constexpr std::size_t kTriesBeforeAWalk = 32;
  Database& db = call.db();
  const bool is_small = db.size() <= kMostLookedAt;
  for (std::size_t tries = is_small ? kTriesBeforeAWalk : kMostLookedAt; tries > 0; --tries) {
    const Entry* entry = db.random_entry();
    if (entry == nullptr || may_be_told(call, entry->key())) return entry;
  }
  if (!is_small) return nullptr;
  const Entry* chosen = nullptr;
  std::uint64_t seen = 0;
  db.for_each([&](const Entry& entry) {
    if (entry.expired_at(call.now.wall) || !may_be_told(call, entry.key())) return;
    if (call.keyspace.context().random.one_in(++seen)) chosen = &entry;
  });
  return chosen;
}

void randomkey(Call& call) {
  const Entry* entry = hides_keys(call) ? random_readable_entry(call) : call.db().random_entry();
  if (entry == nullptr) {
    call.reply.null();
  } else {
    call.reply.bulk(entry->key());
  }
}

constexpr CommandSpec kRandomkey{
    .name = "RANDOMKEY",
    .summary = "Returns a randomly chosen key.",
    .complexity = "O(1)",
    .since = "1.0.0",
    .group = Group::kGeneric,
    .arity = exactly(1),
    .flags = flag::kReadOnly,
    .acl_also = category::kKeyspace,
    .tips = {"request_policy:all_shards", "nondeterministic_output"},
    .handler = randomkey,
};

}  // namespace

SpecList key_scan_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kKeys, &kScan, &kRandomkey};
  return kSpecs;
}

}  // namespace skein
