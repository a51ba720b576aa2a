// Keys under other names and in other databases: RENAME, RENAMENX, COPY, MOVE, SWAPDB.
#include <skein/command/handling/options.h>
#include <skein/command/handling/room.h>
#include <skein/command/table/grammar.h>
#include <skein/session/waiting_room.h>
#include <skein/session/watch.h>

#include "family.h"

namespace skein {

namespace {

// A number that fits 32 bits; writes a refusal and returns nothing if it does not.
std::optional<std::int64_t> int32_argument(Call& call, std::size_t position) {
  const auto value = call.integer(position);
  if (!value || (*value >= INT32_MIN && *value <= INT32_MAX)) return value;
  call.reply.error(errors::kNotInt32);
  return std::nullopt;
}

bool is_database(const Call& call, std::int64_t index) { return index >= 0 && index < call.keyspace.count(); }

std::optional<int> database_argument(Call& call, std::size_t position) {
  const auto index = int32_argument(call, position);
  if (!index) return std::nullopt;
  if (is_database(call, *index)) return static_cast<int>(*index);
  call.reply.error(errors::kDbOutOfRange);
  return std::nullopt;
}

void rename_unless(Call& call, bool only_if_missing) {
  const KeyRef from = call.key(1);
  const KeyRef to = call.key(2);
  Database& db = call.db();
  if (db.find(from, Use::kChange) == nullptr) {
    call.reply.error(errors::kNoSuchKey);
    return;
  }
  const bool same = from.bytes == to.bytes;
  // A target key that has expired goes as expired, and not by being replaced.
  const bool is_taken = same || db.find(to, Use::kCheck) != nullptr;
  if (only_if_missing && is_taken) {
    call.reply.integer(0);
    return;
  }
  if (!same) {
    db.rename(from, to);
  }
  if (only_if_missing) {
    call.reply.integer(1);
  } else {
    call.reply.ok();
  }
}

void rename(Call& call) { rename_unless(call, false); }
void renamenx(Call& call) { rename_unless(call, true); }

constexpr ArgSpec kRenameArgs[] = {key_arg(), key_arg("newkey", 1)};
constexpr CommandSpec kRename{
    .name = "RENAME",
    .summary = "Renames a key, replacing any key with the new name.",
    .complexity = "O(1), unless a large value is replaced",
    .since = "1.0.0",
    .group = Group::kGeneric,
    .arity = exactly(3),
    .flags = flag::kWrite,
    .acl_also = category::kKeyspace,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kDelete),
             key_at(2, key_use::kOverwrite | key_use::kUpdate)},
    .args = kRenameArgs,
    .handler = rename,
};

constexpr HistoryEntry kRenamenxHistory[] = {{"3.2.0", "The same name twice is no error any more."}};
constexpr CommandSpec kRenamenx{
    .name = "RENAMENX",
    .summary = "Renames a key unless the new name is in use.",
    .complexity = "O(1)",
    .since = "1.0.0",
    .group = Group::kGeneric,
    .arity = exactly(3),
    .flags = flag::kWrite | flag::kFast,
    .acl_also = category::kKeyspace,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kDelete),
             key_at(2, key_use::kOverwrite | key_use::kInsert)},
    .args = kRenameArgs,
    .history = kRenamenxHistory,
    .handler = renamenx,
};

constexpr ArgSpec kCopyArgs[] = {key_arg("source", 0), key_arg("destination", 1),
                                 optional(int_arg("destination-db", "DB")),
                                 optional(word_arg("replace", "REPLACE"))};
constexpr OptionTable kCopyOptions(kCopyArgs);

struct CopyOptions {
  int db = 0;
  bool replace = false;
};

// Nothing after a refusal was written.
std::optional<CopyOptions> parse_copy_options(Call& call) {
  CopyOptions options{.db = call.session.db};
  Options given(call, kCopyOptions, 3);
  while (given.next()) {
    if (given.option() == kCopyOptions["REPLACE"]) {
      options.replace = true;
      continue;
    }
    const auto db = database_argument(call, given.value());
    if (!db) return std::nullopt;
    if (*db != 0 && call.keyspace.context().rules.cluster_mode && call.compat().cluster_has_one_database) {
      call.reply.error(errors::kDbOutOfRange);
      return std::nullopt;
    }
    options.db = *db;
  }
  if (given.is_refused()) return std::nullopt;
  return options;
}

void copy(Call& call) {
  const auto options = parse_copy_options(call);
  if (!options) return;
  if (call.keyspace.context().rules.cluster_mode && (call.session.db != 0 || options->db != 0)) {
    call.reply.error(errors::kCopyInCluster);
    return;
  }
  const KeyRef from = call.key(1);
  const KeyRef to = call.key(2);
  if (options->db == call.session.db && from.bytes == to.bytes) {
    call.reply.error(errors::kSameObject);
    return;
  }
  Database& target = call.keyspace.db(options->db);
  const Entry* entry = call.db().find(from, Use::kRead);
  const bool copied = entry != nullptr && (target.find(to, Use::kCheck) == nullptr || options->replace);
  if (copied && !has_room(call, entry->memory(), entry->size())) return;
  if (copied) target.copy_from(call.db(), from, to);
  call.reply.integer(copied ? 1 : 0);
}

constexpr CommandSpec kCopy{
    .name = "COPY",
    .summary = "Copies what a key holds, and its expiry, to another key.",
    .complexity = "O(N), N being the size of the value",
    .since = "6.2.0",
    .group = Group::kGeneric,
    .arity = at_least(3),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kKeyspace,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess),
             key_at(2, key_use::kOverwrite | key_use::kUpdate)},
    .args = kCopyArgs,
    .handler = copy,
};

void move(Call& call) {
  if (call.keyspace.context().rules.cluster_mode) {
    call.reply.error(errors::kMoveInCluster);
    return;
  }
  const auto db = database_argument(call, 2);
  if (!db) return;
  if (*db == call.session.db) {
    call.reply.error(errors::kSameObject);
    return;
  }
  const KeyRef key = call.key(1);
  Database& target = call.keyspace.db(*db);
  const bool moved = call.db().find(key, Use::kChange) != nullptr && target.find(key, Use::kCheck) == nullptr;
  if (moved) {
    target.move_from(call.db(), key);
  }
  call.reply.integer(moved ? 1 : 0);
}

constexpr ArgSpec kMoveArgs[] = {key_arg(), int_arg("db")};
constexpr CommandSpec kMove{
    .name = "MOVE",
    .summary = "Moves a key to another database unless it already exists there.",
    .complexity = "O(1)",
    .since = "1.0.0",
    .group = Group::kGeneric,
    .arity = exactly(3),
    .flags = flag::kWrite | flag::kFast,
    .acl_also = category::kKeyspace,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kUpdate)},
    .args = kMoveArgs,
    .handler = move,
};

std::optional<std::int64_t> swap_argument(Call& call, std::size_t position, std::string_view refusal) {
  const auto index = call.integer(position, refusal);
  if (!index || (*index >= INT32_MIN && *index <= INT32_MAX)) return index;
  call.reply.error(refusal);
  return std::nullopt;
}

void swapdb(Call& call) {
  if (call.keyspace.context().rules.cluster_mode) {
    call.reply.error(errors::kSwapdbInCluster);
    return;
  }
  const auto a = swap_argument(call, 1, errors::kInvalidFirstDb);
  if (!a) return;
  const auto b = swap_argument(call, 2, errors::kInvalidSecondDb);
  if (!b) return;
  if (!is_database(call, *a) || !is_database(call, *b)) {
    call.reply.error(errors::kDbOutOfRange);
    return;
  }
  const int first = static_cast<int>(*a);
  const int second = static_cast<int>(*b);
  call.keyspace.swap(first, second);
  if (first == second) return call.reply.ok();
  call.node.watch.on_swapped(first, second);
  call.node.waiting.keys().on_swapped(first, second);
  call.reply.ok();
}

constexpr ArgSpec kSwapdbArgs[] = {int_arg("index1"), int_arg("index2")};
constexpr CommandSpec kSwapdb{
    .name = "SWAPDB",
    .summary = "Exchanges the content of two databases.",
    .complexity = "O(N), N being the number of keys that clients watch in them",
    .since = "4.0.0",
    .group = Group::kServer,
    .arity = exactly(3),
    .flags = flag::kWrite | flag::kFast,
    .acl_also = category::kKeyspace | category::kDangerous,
    .args = kSwapdbArgs,
    .handler = swapdb,
};

}  // namespace

SpecList key_move_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kRename, &kRenamenx, &kCopy, &kMove, &kSwapdb};
  return kSpecs;
}

}  // namespace skein
