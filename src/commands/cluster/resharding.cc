// Implements CLUSTER REBALANCE, CLUSTER DRAIN and the atomic slot migration commands, such as CLUSTER
// MIGRATESLOTS. The migration commands use Valkey's syntax.
#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/cluster/topology/slot_ranges.h>
#include <skein/command/handling/typed_key.h>
#include <skein/services/slot_migration_actions.h>

#include "family.h"

namespace skein {

namespace {

// Parses "SLOTSRANGE first last [first last ...]" at `at`, and moves `at` past it. Replies with an error and
// returns nothing if the ranges are invalid. Valkey's tools recognize these errors by their text.
std::optional<SlotBitmap> read_slotsrange(Call& call, std::size_t& at) {
  const auto refuse = [&](std::string_view error) {
    call.reply.error(error);
    return std::nullopt;
  };
  // valkey-cli 9.1 sends SLOTSRANGE with a trailing NUL byte.
  std::string_view word = at < call.size() ? call.arg(at++) : "";
  if (!equals_ignore_case(take_until('\0', word), "slotsrange")) return refuse(errors::kSyntax);
  SlotBitmap slots;
  std::vector<std::pair<Slot, Slot>> ranges;
  for (; at < call.size() && parse_int64(call.arg(at)); at += 2) {
    if (at + 1 == call.size()) return refuse("ERR No end slot for final slot range");
    const auto first = read_slot(call, at);
    if (!first) return std::nullopt;
    const auto last = read_slot(call, at + 1);
    if (!last) return std::nullopt;
    if (*first > *last)
      return refuse(fmt::format("ERR Start slot number {} is greater than end slot number {}.", first->value,
                                last->value));
    for (Slot slot = *first; slot <= *last; ++slot.value) {
      if (slots.has(slot)) {
        const auto earlier = std::ranges::find_if(ranges, [&](const auto& range) {
          return range.first <= last && first <= range.second;
        });
        return refuse(fmt::format("ERR Slot range {}-{} overlaps with previous range {}-{}.", first->value,
                                  last->value, earlier->first.value, earlier->second.value));
      }
      slots.set(slot);
    }
    ranges.emplace_back(*first, *last);
  }
  if (slots.empty()) return refuse("ERR No slot ranges specified");
  return slots;
}

// Parses "<option> <ID>" at `at`, and moves `at` past it.
Result<NodeId> parse_id_option(const Call& call, std::size_t& at, std::string_view option) {
  if (at + 1 >= call.size() || !call.is_word(at, option)) return Error(std::string(errors::kSyntax));
  const std::string_view text = call.arg(at + 1);
  at += 2;
  if (const auto id = NodeId::parse(text); id && !id->is_none()) return *id;
  return Error(fmt::format("ERR Invalid node name: {}", errors::shown(text, 128)));
}

void reply_after_advancing(Call& call, const Result<void>& result) {
  services_of(call).slot_migrations->advance();
  result ? call.reply.ok() : call.reply.error(result.error().message());
}

// CLUSTER MIGRATESLOTS CHECK <target> <slots> is an internal command. A dry run of CLUSTER REBALANCE or DRAIN
// uses it to check whether this node could migrate the slots.
void check_step(Call& call) {
  if (call.size() != 5) return call.reply.error(errors::kSyntax);
  const auto target = NodeId::parse(call.arg(3));
  const auto slots = parse_slot_ranges(call.arg(4));
  if (!target || !slots) return call.reply.error(errors::kSyntax);
  const auto started = services_of(call).slot_migrations->check_step(call.session, *target, *slots);
  if (!started) return call.reply.error(started.error().message());
  call.suspend(SuspendReason::kMigrating);
}

// CLUSTER SYNCSLOTS CHECK <source> <slots> <bytes> <bytes without a TTL> <bytes of the largest job>
void check_import(Call& call) {
  if (call.size() < 8) return call.reply.error(errors::kSyntax);
  const auto source = NodeId::parse(call.arg(3));
  const auto slots = parse_slot_ranges(call.arg(4));
  const auto total = parse_uint64(call.arg(5));
  const auto without_ttl = parse_uint64(call.arg(6));
  const auto largest_job = parse_uint64(call.arg(7));
  if (!source || !slots || !total || !without_ttl || !largest_job) return call.reply.error(errors::kSyntax);
  services_of(call).slot_migrations->check_import(*source, *slots, {*total, *without_ttl, *largest_job},
                                                  call.reply);
}

void migrateslots(Call& call, ClusterNode& member) {
  if (call.is_word(2, "check")) return check_step(call);
  std::vector<MigrationRequest> requests;
  for (std::size_t at = 2; at < call.size();) {
    const auto slots = read_slotsrange(call, at);
    if (!slots) return;
    const auto target = parse_id_option(call, at, "node");
    if (!target) return call.reply.error(target.error().message());
    if (requests.size() == kSlotCount) return call.reply.error("ERR Too many slot ranges");
    requests.push_back({*slots, *target});
  }
  const auto started = member.migrator().start_exports(requests, call.now);
  reply_after_advancing(call, started ? Result<void>() : started.error());
}

void cancelslotmigrations(Call& call, ClusterNode& member) {
  reply_after_advancing(call, member.migrator().cancel_exports(call.now));
}

void getslotmigrations(Call& call, ClusterNode& member) {
  const auto text = [&](std::string_view name, std::string_view value) {
    call.reply.bulk(name);
    call.reply.bulk(value);
  };
  const auto number = [&](std::string_view name, auto value) {
    call.reply.bulk(name);
    call.reply.integer(static_cast<std::int64_t>(value));
  };
  const auto jobs = member.migrator().jobs();
  call.reply.array(jobs.size());
  for (const MigrationJob* const job : jobs) {
    SlotMigrationActions::LinkFigures link{.last_ack = job->updated};
    std::string wait;
    if (job == member.migrator().current_job()) {
      link = services_of(call).slot_migrations->link_figures();
      wait = member.migrator().describe_wait();
    }
    call.reply.map(12);
    text("name", job->id.view());
    text("operation", job->is_export ? "EXPORT" : "IMPORT");
    text("slot_ranges", format_slot_ranges(job->slots, ' '));
    text("target_node", job->target.view());
    text("source_node", job->source.view());
    number("create_time", job->created.value / 1000);
    number("last_update_time", job->updated.value / 1000);
    number("last_ack_time", link.last_ack.value / 1000);
    text("state", job->state_name());
    text("message", wait.empty() ? job->message : wait);
    number("cow_size", link.cow_bytes);
    number("remaining_repl_size", link.queued_bytes);
  }
}

void establish_import(Call& call, ClusterNode& member) {
  // After ESTABLISH, the slot migration takes over the connection, so later subcommands never reach this
  // handler.
  if (!call.is_word(2, "establish"))
    return call.reply.error(
        "ERR CLUSTER SYNCSLOTS is sent by the source of a slot migration, and must begin with ESTABLISH");
  if (call.session.is_replica() || call.session.shuts(gate::kReceivesPushes))
    return call.reply.error("ERR This connection cannot be used for a slot migration");
  std::size_t at = 3;
  const auto source = parse_id_option(call, at, "source");
  if (!source) return call.reply.error(source.error().message());
  const auto job = parse_id_option(call, at, "name");
  if (!job) return call.reply.error(job.error().message());
  const auto slots = read_slotsrange(call, at);
  if (!slots) return;
  if (at != call.size()) return call.reply.error(errors::kSyntax);
  const auto started = member.migrator().start_import(*source, *job, *slots, call.now);
  if (!started) return call.reply.error(started.error().message());
  services_of(call).slot_migrations->accept_link(call.session);
}

void syncslots(Call& call, ClusterNode& member) {
  if (call.is_word(2, "check")) return check_import(call);
  establish_import(call, member);
}

void reply_with_plan(Call& call, const RebalanceRequest& request) {
  call.skips_audit = request.is_dry_run;
  if (waits_for_password_hashes(call)) return;
  const auto plan = services_of(call).slot_migrations->start_rebalance(request, call.session);
  if (!plan) return call.reply.error(plan.error().message());
  if (!plan->empty()) return call.reply.verbatim("txt", *plan);
  call.suspend(SuspendReason::kMigrating);
}

void rebalance_status(Call& call) {
  call.skips_audit = true;
  const RebalanceStatus status = services_of(call).slot_migrations->rebalance_status();
  const std::size_t percent = status.slots_total == 0 ? (status.state == "done" ? 100 : 0)
                                                      : 100 * status.slots_moved / status.slots_total;
  const std::pair<std::string_view, std::int64_t> numbers[] = {
      {"percent", static_cast<std::int64_t>(percent)},
      {"slots_moved", static_cast<std::int64_t>(status.slots_moved)},
      {"slots_total", static_cast<std::int64_t>(status.slots_total)},
      {"slots_per_second", std::llround(status.slots_per_second)},
      {"seconds_left", status.time_left ? status.time_left->count() : -1}};
  call.reply.map(std::size(numbers) + 3);
  for (const std::string_view word :
       {std::string_view("operation"), status.operation, std::string_view("state"), status.state})
    call.reply.bulk(word);
  for (const auto& [name, value] : numbers) {
    call.reply.bulk(name);
    call.reply.integer(value);
  }
  call.reply.bulk("message");
  call.reply.bulk(status.message);
}

void rebalance(Call& call, ClusterNode& /*member*/) {
  if (call.size() == 3 && call.is_word(2, "status")) return rebalance_status(call);
  if (call.size() == 3 && call.is_word(2, "stop"))
    return reply_after_advancing(call, services_of(call).slot_migrations->stop_rebalance());
  RebalanceRequest request;
  const bool has_list = call.size() > 2 && call.is_word(2, "except");
  std::size_t end = call.size();
  request.is_dry_run = end > 2 && call.is_word(end - 1, "dryrun");
  if (request.is_dry_run) --end;
  if (has_list ? end <= 3 : end != 2) return call.reply.error(errors::kSyntax);
  for (std::size_t at = 3; at < end; ++at) {
    const auto id = NodeId::parse(call.arg(at));
    if (!id) return call.reply.error(fmt::format("ERR Unknown node {}", errors::shown(call.arg(at), 128)));
    request.excluded.push_back(*id);
  }
  reply_with_plan(call, request);
}

void drain(Call& call, ClusterNode& /*member*/) {
  RebalanceRequest request{.is_drain = true};
  for (std::size_t at = 2; at < call.size(); ++at) {
    if (call.is_word(at, "force")) {
      request.is_forced = true;
    } else if (call.is_word(at, "dryrun")) {
      request.is_dry_run = true;
    } else {
      return call.reply.error(errors::kSyntax);
    }
  }
  reply_with_plan(call, request);
}

constexpr ArgSpec kMigratedRangeArgs[] = {{.name = "start-slot", .type = ArgType::kInteger},
                                          {.name = "end-slot", .type = ArgType::kInteger}};
constexpr ArgSpec kMigrationArgs[] = {{.name = "range",
                                       .type = ArgType::kBlock,
                                       .token = "SLOTSRANGE",
                                       .flags = arg_flag::kMultiple,
                                       .arguments = kMigratedRangeArgs},
                                      {.name = "node-id", .token = "NODE"}};
constexpr ArgSpec kMigrateslotsArgs[] = {{.name = "migration",
                                          .type = ArgType::kBlock,
                                          .flags = arg_flag::kMultiple,
                                          .arguments = kMigrationArgs}};
constexpr ArgSpec kDryRunArg{.name = "dryrun",
                             .type = ArgType::kPureToken,
                             .token = "DRYRUN",
                             .flags = arg_flag::kOptional};
constexpr ArgSpec kRebalanceStartArgs[] = {
    {.name = "node-id", .token = "EXCEPT", .flags = arg_flag::kOptional | arg_flag::kMultiple}, kDryRunArg};
constexpr ArgSpec kRebalanceActions[] = {{.name = "start",
                                          .type = ArgType::kBlock,
                                          .arguments = kRebalanceStartArgs},
                                         {.name = "status", .type = ArgType::kPureToken, .token = "STATUS"},
                                         {.name = "stop", .type = ArgType::kPureToken, .token = "STOP"}};
constexpr ArgSpec kRebalanceArgs[] = {{.name = "action",
                                       .type = ArgType::kOneOf,
                                       .flags = arg_flag::kOptional,
                                       .arguments = kRebalanceActions}};
constexpr ArgSpec kDrainArgs[] = {
    {.name = "force", .type = ArgType::kPureToken, .token = "FORCE", .flags = arg_flag::kOptional},
    kDryRunArg};

// The resharding commands are forbidden in MULTI and in scripts, because their writes to the replication
// stream must not appear in the middle of a transaction.
constexpr std::uint32_t kReshardingFlags = kEditFlags | flag::kNoMulti | flag::kNoScript;

}  // namespace

constexpr CommandSpec kClusterMigrateslots{
    .name = "MIGRATESLOTS",
    .summary = "Starts moving slots and their keys from this node to other primaries, atomically.",
    .complexity = "O(N) where N is the number of slots",
    .since = "7.0.0",
    .group = Group::kCluster,
    .arity = at_least(4),
    .flags = kReshardingFlags,
    .args = kMigrateslotsArgs,
    .handler = on_member<migrateslots>,
};

constexpr CommandSpec kClusterCancelslotmigrations{
    .name = "CANCELSLOTMIGRATIONS",
    .summary = "Cancels the atomic slot migrations whose source is this node.",
    .complexity = "O(N) where N is the number of migrations",
    .since = "7.0.0",
    .group = Group::kCluster,
    .arity = exactly(2),
    .flags = kReshardingFlags,
    .handler = on_member<cancelslotmigrations>,
};

constexpr CommandSpec kClusterGetslotmigrations{
    .name = "GETSLOTMIGRATIONS",
    .summary = "Lists this node's running and recent atomic slot migrations.",
    .complexity = "O(N) where N is the number of migrations",
    .since = "7.0.0",
    .group = Group::kCluster,
    .arity = exactly(2),
    .flags = kEditFlags,
    .traits = {.skips_audit = true},
    .tips = {"nondeterministic_output"},
    .handler = on_member<getslotmigrations>,
};

constexpr CommandSpec kClusterSyncslots{
    .name = "SYNCSLOTS",
    .summary = "An internal command that the source of an atomic slot migration sends to the target.",
    .complexity = "O(N) where N is the number of slots",
    .since = "7.0.0",
    .group = Group::kCluster,
    .arity = at_least(3),
    .flags = kReshardingFlags,
    .traits = {.changes_connection = true, .differs_in_stream = true, .skips_audit = true},
    .doc_flags = doc_flag::kSysCmd,
    .handler = on_member<syncslots>,
};

constexpr CommandSpec kClusterRebalance{
    .name = "REBALANCE",
    .summary = "Turns empty nodes into shards and evens out the slots, or reports or stops that work.",
    .complexity = "O(N) where N is the number of slots and nodes",
    .since = "7.0.0",
    .group = Group::kCluster,
    .arity = at_least(2),
    .flags = kReshardingFlags,
    .args = kRebalanceArgs,
    .tips = {"nondeterministic_output"},
    .handler = on_member<rebalance>,
};

constexpr CommandSpec kClusterDrain = kClusterRebalance.variant({
    .name = "DRAIN",
    .summary = "Moves this primary's slots to the other primaries, and removes its shard from the cluster.",
    .args = kDrainArgs,
    .handler = on_member<drain>,
});

}  // namespace skein
