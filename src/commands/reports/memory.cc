// MEMORY: what a key takes, and where the rest goes.
#include <skein/base/memory.h>
#include <skein/base/text.h>
#include <skein/command/handling/help.h>
#include <skein/scripting/scripts.h>
#include <skein/services/process_actions.h>
#include <skein/services/replication_actions.h>
#include <skein/services/services.h>

#include "family.h"
#include "info.h"
#include "memory_usage.h"

namespace skein {

namespace {

// A value is one allocation whose size is known, so there is nothing to sample; the number
// is read because clients send it.
bool read_samples(Call& call) {
  for (std::size_t i = 3; i < call.size(); i += 2) {
    if (!call.is_word(i, "samples") || i + 1 >= call.size()) {
      call.reply.error(errors::kSyntax);
      return false;
    }
    const auto samples = call.integer(i + 1);
    if (!samples) return false;
    if (*samples < 0) {
      call.reply.error(errors::kSyntax);
      return false;
    }
  }
  return true;
}

void memory_usage(Call& call) {
  // A table's buckets hold seven entries in 64 bytes and are half to fully used.
  constexpr std::size_t kShareOfBucket = 10;
  if (!read_samples(call)) return;
  const Entry* entry = call.db().find(call.key(2), Use::kCheck);
  if (entry == nullptr) {
    call.reply.null();
  } else {
    call.reply.integer(static_cast<std::int64_t>(entry->memory() + kShareOfBucket));
  }
}

constexpr ArgSpec kMemoryUsageArgs[] = {
    {.name = "key", .type = ArgType::kKey, .key_spec = 0},
    {.name = "count", .type = ArgType::kInteger, .token = "SAMPLES", .flags = arg_flag::kOptional},
};
constexpr CommandSpec kMemoryUsage{
    .name = "USAGE",
    .summary = "Returns the memory a key takes.",
    .complexity = "O(N), N being the samples",
    .since = "4.0.0",
    .group = Group::kServer,
    .arity = at_least(3),
    .flags = flag::kReadOnly,
    .keys = {key_at(2, key_use::kReadOnly)},
    .args = kMemoryUsageArgs,
    .handler = memory_usage,
};

void memory_doctor(Call& call) {
  constexpr std::uint64_t kTooLittle = 5 * 1024 * 1024;
  const InfoFacts facts = services_of(call).process.collect_info(info_part::kMemory);
  std::string report;
  const auto used = static_cast<double>(facts.used_memory);
  if (facts.used_memory < kTooLittle) {
    report = "Too little memory is in use for a meaningful diagnosis.\n";
  } else {
    if (static_cast<double>(facts.peak_memory) > used * 1.5) {
      report +=
          "Peak memory use was more than 1.5 times the current use, so the process may still hold memory from the peak.\n";
    }
    if (static_cast<double>(facts.resident) > used * 1.4) {
      report += "RSS is much larger than used memory: memory is fragmented, or was freed recently.\n";
    }
    if (report.empty()) report = "No memory problems were found.\n";
  }
  call.reply.verbatim("txt", report);
}

constexpr CommandSpec kMemoryDoctor{
    .name = "DOCTOR",
    .summary = "Diagnoses memory usage problems.",
    .complexity = "O(1)",
    .since = "4.0.0",
    .group = Group::kServer,
    .arity = exactly(2),
    .tips = {"nondeterministic_output", "request_policy:all_shards", "response_policy:special"},
    .handler = memory_doctor,
};

void field(Call& call, std::string_view name, std::uint64_t value) {
  call.reply.bulk(name);
  call.reply.integer(static_cast<std::int64_t>(value));
}
void field(Call& call, std::string_view name, double value) {
  call.reply.bulk(name);
  call.reply_double(value);
}
// By how much the first is more than the second.
void excess(Call& call, std::string_view name, std::uint64_t more, std::uint64_t less) {
  field(call, fmt::format("{}.ratio", name), ratio(more, less));
  call.reply.bulk(fmt::format("{}.bytes", name));
  call.reply.integer(difference(more, less));
}

void reply_databases(Call& call) {
  for (int i = 0; i < call.keyspace.count(); ++i) {
    const Database& db = call.keyspace.db(i);
    if (db.size() == 0) continue;
    call.reply.bulk(fmt::format("db.{}", i));
    const bool shows_slot_map = !call.compat().shows_table_memory_stats;
    call.reply.map(shows_slot_map ? 3 : 2);
    field(call, "overhead.hashtable.main", table_memory(db));
    // When a key expires stands with the key, and each slot has a table of its own.
    field(call, "overhead.hashtable.expires", std::uint64_t{0});
    if (shows_slot_map) field(call, "overhead.hashtable.slot-to-keys", std::uint64_t{0});
  }
}

void memory_stats(Call& call) {
  const InfoFacts facts = services_of(call).process.collect_info(info_part::kMemory);
  const InfoSource from{.keyspace = call.keyspace,
                        .now = call.now,
                        .services = services_of(call),
                        .facts = facts};
  const ReplicationFacts replication = from.services.replication.replication_facts();
  const std::uint64_t used = facts.used_memory;
  const std::uint64_t beside_data = memory_overhead(from);
  const std::uint64_t since_start = used - std::min(facts.startup_memory, used);
  std::size_t databases = 0;
  std::size_t keys = 0;
  std::uint64_t tables = 0;
  for (int i = 0; i < call.keyspace.count(); ++i) {
    keys += call.keyspace.db(i).size();
    tables += table_memory(call.keyspace.db(i));
    databases += call.keyspace.db(i).size() != 0 ? 1 : 0;
  }
  constexpr std::size_t kFields = 27;
  ReplyWriter& reply = call.reply;
  const bool shows_tables = call.compat().shows_table_memory_stats;
  reply.map(kFields + databases + (shows_tables ? 4 : 0));
  field(call, "peak.allocated", std::max(facts.peak_memory, used));
  field(call, "total.allocated", used);
  field(call, "startup.allocated", facts.startup_memory);
  field(call, "replication.backlog", replication.log_memory - replication.memory_beyond_backlog);
  field(call, "clients.slaves", replication.replicas_memory + replication.memory_beyond_backlog);
  field(call, "clients.normal", clients_memory(from.services));
  field(call, "cluster.links", facts.cluster_links_memory);
  field(call, "aof.buffer", std::uint64_t{0});
  const ScriptStats scripts = from.services.scripts.stats();
  field(call, "lua.caches", scripts.eval_tables);
  field(call, "functions.caches", scripts.function_tables);
  reply_databases(call);
  // Tables grow one bucket at a time, so none is ever being rehashed.
  if (shows_tables) field(call, "overhead.db.hashtable.lut", tables);
  if (shows_tables) field(call, "overhead.db.hashtable.rehashing", std::uint64_t{0});
  field(call, "overhead.total", beside_data);
  if (shows_tables) field(call, "db.dict.rehashing.count", std::uint64_t{0});
  field(call, "keys.count", std::uint64_t{keys});
  field(call, "keys.bytes-per-key", keys != 0 ? since_start / keys : 0);
  field(call, "dataset.bytes", used - beside_data);
  field(call, "dataset.percentage", ratio(used - beside_data, since_start) * 100);
  field(call, "peak.percentage", ratio(used, std::max(facts.peak_memory, used)) * 100);
  field(call, "allocator.allocated", facts.allocator_allocated);
  field(call, "allocator.active", facts.allocator_active);
  field(call, "allocator.resident", facts.allocator_resident);
  if (shows_tables) field(call, "allocator.muzzy", facts.allocator_muzzy);
  excess(call, "allocator-fragmentation", facts.allocator_active, facts.allocator_allocated);
  excess(call, "allocator-rss", facts.allocator_resident, facts.allocator_active);
  excess(call, "rss-overhead", facts.resident, facts.allocator_resident);
  field(call, "fragmentation", ratio(facts.resident, used));
  reply.bulk("fragmentation.bytes");
  reply.integer(difference(facts.resident, used));
}

constexpr CommandSpec kMemoryStats = kMemoryDoctor.variant({
    .name = "STATS",
    .summary = "Returns a breakdown of memory usage.",
    .handler = memory_stats,
});

void memory_purge(Call& call) {
  give_back_unused_memory();
  call.reply.ok();
}

constexpr CommandSpec kMemoryPurge{
    .name = "PURGE",
    .summary = "Returns unused allocator memory to the operating system.",
    .complexity = "Depends on how much that is",
    .since = "4.0.0",
    .group = Group::kServer,
    .arity = exactly(2),
    .tips = {"request_policy:all_shards", "response_policy:all_succeeded"},
    .handler = memory_purge,
};

void memory_malloc_stats(Call& call) { call.reply.verbatim("txt", allocator_report()); }

constexpr CommandSpec kMemoryMallocStats = kMemoryDoctor.variant({
    .name = "MALLOC-STATS",
    .summary = "Returns the allocator's own report.",
    .complexity = "Depends on the allocator",
    .handler = memory_malloc_stats,
});

constexpr CommandSpec kMemoryHelp = help_spec("4.0.0", Group::kServer);

constexpr const CommandSpec* kMemorySubcommands[] = {&kMemoryDoctor, &kMemoryHelp,  &kMemoryMallocStats,
                                                     &kMemoryPurge,  &kMemoryStats, &kMemoryUsage};

}  // namespace

constexpr CommandSpec kMemoryCommand{
    .name = "MEMORY",
    .summary = "Inspects memory usage.",
    .complexity = "Depends on the subcommand.",
    .since = "4.0.0",
    .group = Group::kServer,
    .arity = at_least(2),
    .subcommands = kMemorySubcommands,
};

}  // namespace skein
