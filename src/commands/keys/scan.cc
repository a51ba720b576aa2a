// The commands that tell which keys there are: KEYS, SCAN, CLUSTERSCAN, RANDOMKEY.
#include <vector>

#include "cluster_cursor.h"
#include "family.h"

#include <skein/command/handling/key_filter.h>
#include <skein/command/handling/scan_options.h>
#include <skein/command/node_facts.h>
#include <skein/command/table/grammar.h>
#include <skein/services/services.h>
#include <skein/services/slot_migration_actions.h>

namespace skein {

namespace {

// Returns the only slot that can have keys matching the pattern, if there is such a slot.
std::optional<Slot> only_slot_of(const Call& call, std::optional<std::string_view> pattern) {
  return pattern && call.keyspace.context().rules.cluster_mode ? slot_of_pattern(*pattern) : std::nullopt;
}

void reply_key_names(Call& call, const std::vector<const Entry*>& entries) {
  call.reply.array(entries.size());
  visit_prefetched(entries, [&](const Entry& entry) { call.reply.bulk(entry.key()); });
}

// Expired keys are left out and left alone: removing them is not this command's work.
void keys(Call& call) {
  const std::string_view pattern = call.arg(1);
  const bool all = pattern == "*";
  std::vector<const Entry*> found;
  if (all && !hides_keys(call)) found.reserve(call.db().size());
  const auto visit = [&](const Entry& entry) {
    if ((all || glob_match(pattern, entry.key())) && !entry.expired_at(call.now.wall) &&
        may_be_told(call, entry.key()))
      found.push_back(&entry);
  };
  call.db().for_each(visit, only_slot_of(call, pattern));
  reply_key_names(call, found);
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

struct ScanStep {
  std::uint64_t next = 0;
  std::vector<const Entry*> entries;
};

// In cluster mode, the step ends before `end_slot`.
ScanStep scan_step(Call& call, std::uint64_t cursor, const ScanOptions& options, std::size_t end_slot) {
  constexpr std::size_t kUsualEntries = 32;
  Database& db = call.db();
  const auto type = options.type ? parse_type_name(*options.type) : std::nullopt;
  const auto has_type = [&](const Entry& entry) { return !options.type || type == entry.type(); };
  const bool counts_lookups = options.type && call.compat().scan_by_type_counts_misses;
  ScanStep step;
  step.entries.reserve(kUsualEntries);
  // The positions of entries that a lookup may delete or reallocate. That must wait until after the walk.
  std::vector<std::size_t> expiring;
  const auto visit = [&](const Entry& entry) {
    if (!options.wants(entry.key()) || !may_be_told(call, entry.key())) return;
    if (entry.expired_at(db.now()) || entry.has_expiring_fields()) {
      expiring.push_back(step.entries.size());
    } else {
      if (counts_lookups) ++call.keyspace.context().counters.hits;
      if (!has_type(entry)) return;
    }
    step.entries.push_back(&entry);
  };
  step.next = db.scan(cursor, options.count, std::cref(visit), end_slot);
  for (const std::size_t i : expiring) {
    const std::string name(step.entries[i]->key());
    const Entry* entry = db.find(db.ref(name), counts_lookups ? Use::kInspect : Use::kCheck);
    step.entries[i] = entry != nullptr && has_type(*entry) ? entry : nullptr;
  }
  if (!expiring.empty()) std::erase(step.entries, nullptr);
  return step;
}

void reply_step(Call& call, std::string_view cursor, const std::vector<const Entry*>& entries) {
  call.reply.array(2);
  call.reply.bulk(cursor);
  reply_key_names(call, entries);
}

void scan(Call& call) {
  auto cursor = read_cursor(call, 1);
  if (!cursor) return;
  const auto options = parse_scan_options(call, 2, ScanKind::kKeys);
  if (!options) return;
  // Skipping the other slots is the same as scanning them and finding no match. The cursor only moves
  // forward, so it stays valid if the client changes the pattern.
  const auto only = only_slot_of(call, options->pattern);
  if (only && *cursor % kSlotCount < only->value) cursor = only->value;
  const ScanStep step = scan_step(call, *cursor, *options, only ? only->value + 1U : kSlotCount);
  reply_step(call, fmt::format_int(step.next).c_str(), step.entries);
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

// The cursor is routed like a key, so this node serves its slot. Unless `is_last_slot`, one step may continue
// into the following slots, as long as this node has all their keys.
//
// A slot that is moving key by key is scanned first on the source and then, through ASK, on the target. Keys
// move only in that direction, so each of them is seen on one of the two nodes.
void scan_from_cursor(Call& call, const ClusterCursor& cursor, const ScanOptions& options,
                      bool is_last_slot) {
  const Router& router = *call.node.facts.router;
  const SlotMigrationActions* const migrations = services_of(call).slot_migrations;
  const std::uint64_t fingerprint = ClusterCursor::fingerprint_of(call.keyspace.context().rules.hash_seed);
  const auto leaving = migrations != nullptr ? migrations->find_leaving_slot(cursor.slot) : std::nullopt;
  const bool is_leaving = leaving == cursor.slot;
  // A replica has no open slots of its own, and leaves such a slot to its primary.
  if (migrations != nullptr && is_leaving &&
      (cursor.scanned_source == fingerprint || !router.is_moving(cursor.slot)))
    return call.reply.error(migrations->redirect_from_leaving_slot(cursor.slot, call.session));
  const bool is_arriving = !router.has_all_keys_of(cursor.slot);
  // A Valkey source replies with ASK without scanning its own keys.
  if (is_arriving && cursor.scanned_source == 0)
    return call.reply.error("TRYAGAIN The slot is being migrated, and its source has not been scanned");

  std::size_t end = std::size_t{cursor.slot.value} + 1;
  const std::size_t limit = is_last_slot || is_arriving ? end : leaving ? leaving->value : kSlotCount;
  // Check only as many slots as this step can reach.
  for (std::size_t keys_ahead = 0; end < limit; ++end) {
    const Slot slot{static_cast<std::uint16_t>(end)};
    const std::size_t count = call.db().count_in_slot(slot);
    if (!router.has_all_keys_of(slot) || (count > 0 && keys_ahead >= options.count)) break;
    keys_ahead += count;
  }
  // A position means nothing on another node or after a restart, so the slot then starts again.
  const std::uint64_t position = cursor.fingerprint == fingerprint ? cursor.position : 0;
  const ScanStep step = scan_step(call, position * kSlotCount + cursor.slot.value, options, end);
  if (step.next == 0 && is_leaving)
    return reply_step(call, ClusterCursor{.slot = cursor.slot, .scanned_source = fingerprint}.text(),
                      step.entries);
  if (step.next == 0 && (is_last_slot || end == kSlotCount)) return reply_step(call, "0", step.entries);
  const std::uint64_t next = step.next != 0 ? step.next : end;
  const ClusterCursor rest{next >= kSlotCount ? fingerprint : 0,
                           Slot{static_cast<std::uint16_t>(next % kSlotCount)}, next / kSlotCount,
                           is_arriving && step.next != 0 ? cursor.scanned_source : 0};
  reply_step(call, rest.text(), step.entries);
}

void clusterscan(Call& call) {
  const KeyspaceContext& context = call.keyspace.context();
  if (!context.rules.cluster_mode) return call.reply.error(errors::kClusterDisabled);
  const auto options = parse_scan_options(call, 2, ScanKind::kClusterKeys);
  if (!options) return;
  const std::optional<Slot> given = options->slot;
  const auto matched = only_slot_of(call, options->pattern);
  const std::optional<Slot> only = given ? given : matched;

  if (call.arg(1) == "0") {
    const bool is_empty = given && matched && given != matched;
    return reply_step(call, is_empty ? "0" : ClusterCursor{.slot = only.value_or(Slot{})}.text(), {});
  }
  auto cursor = ClusterCursor::parse(call.arg(1));
  if (!cursor) return call.reply.error("ERR Invalid cursor");
  if (given && given != cursor->slot) return call.reply.error("ERR Cursor slot mismatch with SLOT argument");
  if (only && only != cursor->slot)
    return reply_step(call, only->value < cursor->slot.value ? "0" : ClusterCursor{.slot = *only}.text(), {});
  scan_from_cursor(call, *cursor, *options, only.has_value());
}

// Any node answers the first call.
bool is_first_cursor(std::span<const std::string_view> arguments) { return arguments[1] == "0"; }

constexpr ArgSpec kClusterscanArgs[] = {text_arg("cursor"), optional(pattern_arg("pattern", "MATCH")),
                                        optional(int_arg("count", "COUNT")),
                                        optional(text_arg("type", "TYPE")),
                                        optional(int_arg("slot", "SLOT"))};
constexpr CommandSpec kClusterscan{
    .name = "CLUSTERSCAN",
    .summary = "Scans the keys of the whole cluster, with a cursor that is routed like a key.",
    .complexity = "O(1) for one call, and O(N) for the whole scan, where N is the number of keys",
    .since = "9.1.0",
    .group = Group::kCluster,
    .arity = at_least(2),
    .flags = flag::kReadOnly,
    .traits = {.reads_by_pattern = true},
    .acl_also = category::kKeyspace,
    .keys = {key_at(1, key_use::kNotKey)},
    .args = kClusterscanArgs,
    .tips = {"nondeterministic_output", "request_policy:special", "response_policy:special"},
    .handler = clusterscan,
    .names_no_keys = is_first_cursor,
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
  static constexpr const CommandSpec* kSpecs[] = {&kKeys, &kScan, &kClusterscan, &kRandomkey};
  return kSpecs;
}

}  // namespace skein
