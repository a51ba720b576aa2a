// The server family's list, and its small members: DBSIZE, FLUSHALL, FLUSHDB, TIME. The others have files of
// their own.
#include <skein/commands/server/specs.h>
#include <skein/services/process_actions.h>
#include <skein/services/services.h>
#include <skein/services/snapshot_actions.h>

#include "family.h"

namespace skein {

namespace {

void dbsize(Call& call) { call.reply.integer(static_cast<std::int64_t>(call.db().count_visible().keys)); }

constexpr CommandSpec kDbsize{
    .name = "DBSIZE",
    .summary = "Counts the keys of the database.",
    .complexity = "O(1)",
    .since = "1.0.0",
    .group = Group::kServer,
    .arity = exactly(1),
    .flags = flag::kReadOnly | flag::kFast,
    .acl_also = category::kKeyspace,
    .tips = {"request_policy:all_shards", "response_policy:agg_sum"},
    .handler = dbsize,
};

// Returns whether the reply may be sent before the memory is free, or nullopt after a syntax error.
std::optional<bool> frees_later(Call& call) {
  if (call.size() == 1) return call.node.settings.lazyfree_lazy_user_flush;
  if (call.size() == 2 && call.is_word(1, "async")) return true;
  if (call.size() == 2 && call.is_word(1, "sync")) return false;
  call.reply.error(errors::kSyntax);
  return std::nullopt;
}

bool is_quick_to_free(const std::vector<DetachedTables>& tables, std::size_t keys) {
  constexpr std::size_t kFewKeys = 2000;
  constexpr std::size_t kFewBytes = 1024UL * 1024;
  if (keys > kFewKeys) return false;
  std::size_t bytes = 0;
  for (const DetachedTables& each : tables) bytes += each.memory();
  return bytes <= kFewBytes;
}

void flush(Call& call, int db) {
  const auto later = frees_later(call);
  if (!later) return;
  auto tables = call.keyspace.flush(db);
  if (services_of(call).is_copy) return call.reply.ok();
  if (db < 0) services_of(call).snapshots.on_flushed_all();
  std::size_t keys = 0;
  for (const DetachedTables& each : tables) keys += each.keys();
  if (*later ? keys > 0 : !is_quick_to_free(tables, keys)) {
    services_of(call).process.free_later(std::make_shared<decltype(tables)>(std::move(tables)), keys,
                                         *later ? nullptr : &call.session);
  }
  // Replicas hear of it also when there was nothing to remove here.
  call.propagated = true;
  if (call.effects != nullptr) call.effects->add(call.session.db, call.arguments);
  call.reply.ok();
}

void flushall(Call& call) { flush(call, -1); }

constexpr ArgSpec kFlushallArgsAsync[] = {
    {.name = "async", .type = ArgType::kPureToken, .token = "ASYNC", .since = "4.0.0"},
    {.name = "sync", .type = ArgType::kPureToken, .token = "SYNC", .since = "6.2.0"},
};
constexpr ArgSpec kFlushallArgs[] = {
    {.name = "async", .type = ArgType::kOneOf, .flags = arg_flag::kOptional, .arguments = kFlushallArgsAsync},
};
constexpr HistoryEntry kFlushallHistory[] = {
    {"4.0.0", "The mode ASYNC."},
    {"6.2.0", "The mode SYNC."},
};
constexpr CommandSpec kFlushall{
    .name = "FLUSHALL",
    .summary = "Removes all keys of all databases.",
    .complexity = "O(N), N being the keys",
    .since = "1.0.0",
    .group = Group::kServer,
    .arity = at_least(1),
    .flags = flag::kWrite,
    .acl_also = category::kKeyspace | category::kDangerous,
    .args = kFlushallArgs,
    .tips = {"request_policy:all_shards", "response_policy:all_succeeded"},
    .history = kFlushallHistory,
    .handler = flushall,
};

void flushdb(Call& call) { flush(call, call.session.db); }

constexpr CommandSpec kFlushdb = kFlushall.variant({
    .name = "FLUSHDB",
    .summary = "Removes all keys of the database.",
    .history = kFlushallHistory,
    .handler = flushdb,
});

void time(Call& call) {
  constexpr std::int64_t kMicros = 1'000'000;
  std::int64_t now = services_of(call).process.wall_micros();
  if (call.caller != nullptr && call.compat().freezes_time_in_scripts) {
    now = call.session.frozen_time.value_or(now);
    call.session.frozen_time = now;
  }
  call.reply.array(2);
  call.reply.bulk_integer(now / kMicros);
  call.reply.bulk_integer(now % kMicros);
}

constexpr CommandSpec kTime{
    .name = "TIME",
    .summary = "Returns the current Unix time in seconds and microseconds.",
    .complexity = "O(1)",
    .since = "2.6.0",
    .group = Group::kServer,
    .arity = exactly(1),
    .flags = flag::kLoading | flag::kStale | flag::kFast,
    .tips = {"nondeterministic_output"},
    .handler = time,
};

}  // namespace

SpecList server_commands() {
  static constexpr const CommandSpec* kSpecs[] = {
      &kAcl,    &kConfig,        &kDbsize,  &kFlushall, &kFlushdb,
      &kLolwut, &kModuleCommand, &kMonitor, &kShutdown, &kTime,
  };
  return kSpecs;
}

}  // namespace skein
