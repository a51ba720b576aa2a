// SLOWLOG and COMMANDLOG: the slow calls, large requests and large replies that the dispatcher has kept.
#include <skein/base/text.h>
#include <skein/command/handling/help.h>
#include <skein/command/table/grammar.h>
#include <skein/services/services.h>
#include <skein/stats/command_stats.h>
#include <skein/stats/slowlog.h>

#include "family.h"

namespace skein {

namespace {

void write_slow_call(ReplyWriter& reply, const SlowCall& slow) {
  reply.array(6);
  reply.integer(slow.id);
  reply.integer(slow.unix_seconds);
  reply.integer(slow.amount);
  reply.array(slow.arguments.size());
  for (const auto& argument : slow.arguments) reply.bulk(argument);
  reply.bulk(slow.client_address);
  reply.bulk(slow.client_name);
}

// Parses the number of entries in argument 2, where -1 means all.
std::optional<std::size_t> read_entry_count(Call& call) {
  const auto given = parse_int64(call.arg(2));
  if (given && *given >= -1) return static_cast<std::size_t>(*given);
  call.reply.error("ERR count should be greater than or equal to -1");
  return std::nullopt;
}

void reply_entries(Call& call, const Slowlog& log, std::size_t wanted) {
  const std::size_t count = std::min(log.calls().size(), wanted);
  call.reply.array(count);
  for (std::size_t i = 0; i < count; ++i) write_slow_call(call.reply, log.calls()[i]);
}

void slowlog_get(Call& call) {
  constexpr std::size_t kUsualCount = 10;
  if (call.size() > 3) return refuse_subcommand(call);
  const auto wanted = call.size() == 3 ? read_entry_count(call) : kUsualCount;
  if (wanted) reply_entries(call, services_of(call).slowlog, *wanted);
}

constexpr ArgSpec kSlowlogGetArgs[] = {
    {.name = "count", .type = ArgType::kInteger, .flags = arg_flag::kOptional}};
constexpr HistoryEntry kSlowlogGetHistory[] = {
    {"4.0.0", "The client's address and name."},
};
constexpr CommandSpec kSlowlogGet{
    .name = "GET",
    .summary = "Returns slow log entries, newest first.",
    .complexity = "O(N), N being the calls returned",
    .since = "2.2.12",
    .group = Group::kServer,
    .arity = at_least(2),
    .flags = flag::kAdmin | flag::kLoading | flag::kStale,
    .traits = {.skips_audit = true},
    .args = kSlowlogGetArgs,
    .tips = {"request_policy:all_nodes", "nondeterministic_output"},
    .history = kSlowlogGetHistory,
    .handler = slowlog_get,
};

void slowlog_len(Call& call) {
  call.reply.integer(static_cast<std::int64_t>(services_of(call).slowlog.calls().size()));
}

constexpr CommandSpec kSlowlogLen{
    .name = "LEN",
    .summary = "Counts the slow log entries.",
    .complexity = "O(1)",
    .since = "2.2.12",
    .group = Group::kServer,
    .arity = exactly(2),
    .flags = flag::kAdmin | flag::kLoading | flag::kStale,
    .traits = {.skips_audit = true},
    .tips = {"request_policy:all_nodes", "response_policy:agg_sum", "nondeterministic_output"},
    .handler = slowlog_len,
};

void slowlog_reset(Call& call) {
  services_of(call).slowlog.clear();
  call.reply.ok();
}

constexpr CommandSpec kSlowlogReset{
    .name = "RESET",
    .summary = "Empties the slow log.",
    .complexity = "O(N), N being the calls kept",
    .since = "2.2.12",
    .group = Group::kServer,
    .arity = exactly(2),
    .flags = flag::kAdmin | flag::kLoading | flag::kStale,
    .tips = {"request_policy:all_nodes", "response_policy:all_succeeded"},
    .handler = slowlog_reset,
};

constexpr CommandSpec kSlowlogHelp = help_spec("6.2.0", Group::kServer);

constexpr const CommandSpec* kSlowlogSubcommands[] = {&kSlowlogGet, &kSlowlogHelp, &kSlowlogLen,
                                                      &kSlowlogReset};

// Returns the log that the last argument names, or null after replying with an error.
Slowlog* find_command_log(Call& call) {
  Services& services = services_of(call);
  const std::size_t at = call.size() - 1;
  if (call.is_word(at, "slow")) return &services.slowlog;
  if (call.is_word(at, "large-request")) return &services.stats.traffic.large_requests;
  if (call.is_word(at, "large-reply")) return &services.stats.traffic.large_replies;
  call.reply.error("ERR type should be one of the following: slow, large-request, large-reply");
  return nullptr;
}

void commandlog_get(Call& call) {
  const auto wanted = read_entry_count(call);
  if (const Slowlog* log = wanted ? find_command_log(call) : nullptr) reply_entries(call, *log, *wanted);
}

void commandlog_len(Call& call) {
  if (const Slowlog* log = find_command_log(call)) call.reply.integer(std::ssize(log->calls()));
}

void commandlog_reset(Call& call) {
  Slowlog* const log = find_command_log(call);
  if (log == nullptr) return;
  log->clear();
  call.reply.ok();
}

constexpr ArgSpec kLogTypes[] = {word_arg("slow", "SLOW"), word_arg("large-request", "LARGE-REQUEST"),
                                 word_arg("large-reply", "LARGE-REPLY")};
constexpr ArgSpec kCommandlogArgs[] = {int_arg("count"), one_of("type", kLogTypes)};

// The subcommands of COMMANDLOG have the flags and tips of SLOWLOG's.
constexpr CommandSpec for_command_log(CommandSpec spec, std::string_view summary, std::size_t arguments,
                                      Handler handler) {
  spec.summary = summary;
  spec.since = "8.1.0";
  spec.arity = exactly(2 + static_cast<int>(arguments));
  spec.args = std::span(kCommandlogArgs).last(arguments);
  spec.history = {};
  spec.handler = handler;
  return spec;
}

constexpr CommandSpec kCommandlogGet =
    for_command_log(kSlowlogGet, "Returns a log's entries, newest first.", 2, commandlog_get);
constexpr CommandSpec kCommandlogHelp = for_command_log(kSlowlogHelp, kSlowlogHelp.summary, 0, reply_help);
constexpr CommandSpec kCommandlogLen =
    for_command_log(kSlowlogLen, "Counts a log's entries.", 1, commandlog_len);
constexpr CommandSpec kCommandlogReset =
    for_command_log(kSlowlogReset, "Empties a log.", 1, commandlog_reset);
constexpr const CommandSpec* kCommandlogSubcommands[] = {&kCommandlogGet, &kCommandlogHelp, &kCommandlogLen,
                                                         &kCommandlogReset};

}  // namespace

constexpr CommandSpec kCommandlog{
    .name = "COMMANDLOG",
    .summary = "Reads or clears the logs of slow commands, large requests and large replies.",
    .complexity = "Depends on the subcommand.",
    .since = "8.1.0",
    .group = Group::kServer,
    .arity = at_least(2),
    .subcommands = kCommandlogSubcommands,
};

constexpr CommandSpec kSlowlog{
    .name = "SLOWLOG",
    .summary = "Reads or clears the slow log.",
    .complexity = "Depends on the subcommand.",
    .since = "2.2.12",
    .group = Group::kServer,
    .arity = at_least(2),
    .subcommands = kSlowlogSubcommands,
};

}  // namespace skein
