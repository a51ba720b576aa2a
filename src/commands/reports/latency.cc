// LATENCY: how long the calls of each command took, and what took longer than latency-monitor-threshold.
#include <skein/base/text.h>
#include <skein/command/handling/help.h>
#include <skein/command/node_facts.h>
#include <skein/command/table/command.h>
#include <skein/resp/reply_errors.h>
#include <skein/services/services.h>
#include <skein/stats/command_stats.h>

#include "family.h"

namespace skein {

namespace {

// Null where nothing was kept of it.
const LatencyEvents::Event* find_event(const Call& call, std::string_view name) {
  const auto& all = services_of(call).stats.events.all();
  const auto found = all.find(name);
  return found == all.end() ? nullptr : &found->second;
}

void latency_latest(Call& call) {
  const auto& all = services_of(call).stats.events.all();
  call.reply.array(all.size());
  for (const auto& [name, event] : all) {
    call.reply.array(4);
    call.reply.bulk(name);
    call.reply.integer(event.samples.back().unix_seconds);
    call.reply.integer(event.samples.back().millis);
    call.reply.integer(event.worst);
  }
}

constexpr CommandSpec kLatencyLatest{
    .name = "LATEST",
    .summary = "Returns the latest sample of each event.",
    .complexity = "O(1)",
    .since = "2.8.13",
    .group = Group::kServer,
    .arity = exactly(2),
    .flags = flag::kAdmin | flag::kNoScript | flag::kLoading | flag::kStale,
    .traits = {.skips_audit = true},
    .tips = {"nondeterministic_output", "request_policy:all_nodes", "response_policy:special"},
    .handler = latency_latest,
};

void latency_history(Call& call) {
  const LatencyEvents::Event* event = find_event(call, call.arg(2));
  if (event == nullptr) return call.reply.array(0);
  call.reply.array(event->samples.size());
  for (const auto& sample : event->samples) {
    call.reply.array(2);
    call.reply.integer(sample.unix_seconds);
    call.reply.integer(sample.millis);
  }
}

constexpr ArgSpec kLatencyHistoryArgs[] = {{.name = "event"}};
constexpr CommandSpec kLatencyHistory{
    .name = "HISTORY",
    .summary = "Returns the latency samples of an event.",
    .complexity = "O(1)",
    .since = "2.8.13",
    .group = Group::kServer,
    .arity = exactly(3),
    .flags = flag::kAdmin | flag::kNoScript | flag::kLoading | flag::kStale,
    .traits = {.skips_audit = true},
    .args = kLatencyHistoryArgs,
    .tips = {"nondeterministic_output", "request_policy:all_nodes", "response_policy:special"},
    .handler = latency_history,
};

// A column a sample, as high as it took long, with its age below.
std::string draw(std::string_view name, const LatencyEvents::Event& event, std::int64_t now) {
  constexpr std::size_t kColumns = 40;
  constexpr std::int64_t kRows = 5;
  const std::size_t first = event.samples.size() - std::min(event.samples.size(), kColumns);
  std::int64_t high = 0;
  std::int64_t low = INT64_MAX;
  for (std::size_t i = first; i < event.samples.size(); ++i) {
    high = std::max(high, event.samples[i].millis);
    low = std::min(low, event.samples[i].millis);
  }
  std::string text =
      fmt::format("{} - high {} ms, low {} ms (all time high {} ms)\n", name, high, low, event.worst);
  for (std::int64_t row = kRows; row > 0; --row) {
    for (std::size_t i = first; i < event.samples.size(); ++i)
      text += event.samples[i].millis * kRows > (row - 1) * high ? " # " : "   ";
    text += '\n';
  }
  for (std::size_t i = first; i < event.samples.size(); ++i) {
    const std::int64_t age = now - event.samples[i].unix_seconds;
    text += age < 60      ? fmt::format("{:2}s", age)
            : age < 3600  ? fmt::format("{:2}m", age / 60)
            : age < 86400 ? fmt::format("{:2}h", age / 3600)
                          : fmt::format("{:2}d", std::min<std::int64_t>(age / 86400, 99));
  }
  return text + '\n';
}

void latency_graph(Call& call) {
  const LatencyEvents::Event* event = find_event(call, call.arg(2));
  if (event == nullptr)
    return call.reply.error(
        fmt::format("ERR No samples available for event '{}'", errors::shown(call.arg(2))));
  call.reply.verbatim("txt", draw(call.arg(2), *event, call.now.wall.value / 1000));
}

constexpr ArgSpec kLatencyGraphArgs[] = {{.name = "event"}};
constexpr CommandSpec kLatencyGraph = kLatencyHistory.variant({
    .name = "GRAPH",
    .summary = "Draws the latency samples of an event.",
    .args = kLatencyGraphArgs,
    .handler = latency_graph,
});

void latency_doctor(Call& call) {
  const LatencyEvents& events = services_of(call).stats.events;
  std::string report;
  if (events.threshold().count() == 0)
    report +=
        "Latency monitoring is disabled because latency-monitor-threshold is 0. To enable it, set a threshold in milliseconds with CONFIG SET.\n";
  if (events.all().empty())
    report += "No latency spikes were recorded. LATENCY HISTOGRAM shows per-command latency.\n";
  for (const auto& [name, event] : events.all()) {
    std::int64_t sum = 0;
    for (const auto& sample : event.samples) sum += sample.millis;
    report +=
        fmt::format("{}: {} latency spikes, {} ms on average, {} ms at worst.\n", name, event.samples.size(),
                    sum / static_cast<std::int64_t>(event.samples.size()), event.worst);
  }
  const auto has = [&](std::string_view name) { return events.all().contains(name); };
  if (has("command") || has("fast-command"))
    report +=
        "- SLOWLOG GET lists the slow commands. Split commands that process many elements into smaller ones.\n";
  if (has("expire-cycle")) report += "- Many keys expire at once. Add random jitter to their TTLs.\n";
  call.reply.verbatim("txt", report);
}

constexpr CommandSpec kLatencyDoctor = kLatencyLatest.variant({
    .name = "DOCTOR",
    .summary = "Analyzes the recorded latency samples.",
    .handler = latency_doctor,
});

// How many events had samples to forget.
void latency_reset(Call& call) {
  LatencyEvents& events = services_of(call).stats.events;
  std::vector<std::string> names(call.arguments.begin() + 2, call.arguments.end());
  if (names.empty()) {
    for (const auto& [name, event] : events.all()) names.push_back(name);
  }
  const auto forgotten =
      std::count_if(names.begin(), names.end(), [&](const auto& name) { return events.forget(name); });
  call.reply.integer(forgotten);
}

constexpr ArgSpec kLatencyResetArgs[] = {
    {.name = "event", .flags = arg_flag::kOptional | arg_flag::kMultiple}};
constexpr CommandSpec kLatencyReset{
    .name = "RESET",
    .summary = "Clears the latency samples of events.",
    .complexity = "O(1)",
    .since = "2.8.13",
    .group = Group::kServer,
    .arity = at_least(2),
    .flags = flag::kAdmin | flag::kNoScript | flag::kLoading | flag::kStale,
    .args = kLatencyResetArgs,
    .tips = {"request_policy:all_nodes", "response_policy:all_succeeded"},
    .handler = latency_reset,
};

// Calls up to each doubling of a microsecond, in as many steps as have calls in them.
struct Step {
  std::int64_t micros;
  std::uint64_t calls;  // in this step and those before
};

std::vector<Step> steps_of(const LatencyHistogram& histogram, double ticks_per_micro) {
  std::vector<Step> steps;
  const std::uint64_t all = histogram.count();
  std::uint64_t before = 0;
  for (std::uint64_t nanos = 1024; before < all && nanos < (std::uint64_t{1} << 62); nanos *= 2) {
    // Redis's buckets of one doubling end a hundredth above it.
    const std::uint64_t edge = nanos + nanos / 128 - 1;
    const std::uint64_t calls =
        histogram.count_up_to(static_cast<Ticks>(static_cast<double>(edge) / 1000 * ticks_per_micro));
    if (calls == before) continue;
    steps.push_back({static_cast<std::int64_t>(edge / 1000), calls});
    before = calls;
  }
  return steps;
}

void write_distribution(Call& call, const Command& command, const CommandFigures& figures) {
  const auto steps = steps_of(*figures.latency, call.node.facts.ticks_per_micro);
  call.reply.bulk(command.name);
  call.reply.map(2);
  call.reply.bulk("calls");
  call.reply.integer(static_cast<std::int64_t>(figures.latency->count()));
  call.reply.bulk("histogram_usec");
  call.reply.map(steps.size());
  for (const Step& step : steps) {
    call.reply.integer(step.micros);
    call.reply.integer(static_cast<std::int64_t>(step.calls));
  }
}

void latency_histogram(Call& call) {
  std::vector<const Command*> wanted;
  const auto want = [&](const Command& command) {
    const auto& figures = services_of(call).stats.figures()[command.index];
    if (figures.latency != nullptr && command.is_listed()) wanted.push_back(&command);
  };
  if (call.size() == 2) {
    for (const auto& command : services_of(call).commands.all()) want(*command);
  }
  for (std::size_t i = 2; i < call.size(); ++i) {
    const Command* command = services_of(call).commands.find_full(call.arg(i));
    if (command == nullptr) continue;
    want(*command);
    for (const Command* sub : command->subcommands) want(*sub);
  }
  call.reply.map(wanted.size());
  for (const Command* command : wanted) {
    write_distribution(call, *command, services_of(call).stats.figures()[command->index]);
  }
}

constexpr ArgSpec kLatencyHistogramArgs[] = {
    {.name = "command", .flags = arg_flag::kOptional | arg_flag::kMultiple}};
constexpr CommandSpec kLatencyHistogram{
    .name = "HISTOGRAM",
    .summary = "Returns a latency histogram for each command.",
    .complexity = "O(N), N being the commands asked for",
    .since = "7.0.0",
    .group = Group::kServer,
    .arity = at_least(2),
    .flags = flag::kAdmin | flag::kNoScript | flag::kLoading | flag::kStale,
    .traits = {.skips_audit = true},
    .args = kLatencyHistogramArgs,
    .tips = {"nondeterministic_output", "request_policy:all_nodes", "response_policy:special"},
    .handler = latency_histogram,
};

constexpr CommandSpec kLatencyHelp = help_spec("2.8.13", Group::kServer);

constexpr const CommandSpec* kLatencySubcommands[] = {&kLatencyDoctor,    &kLatencyGraph,   &kLatencyHelp,
                                                      &kLatencyHistogram, &kLatencyHistory, &kLatencyLatest,
                                                      &kLatencyReset};

}  // namespace

constexpr CommandSpec kLatency{
    .name = "LATENCY",
    .summary = "Inspects latency events and statistics.",
    .complexity = "Depends on the subcommand.",
    .since = "2.8.13",
    .group = Group::kServer,
    .arity = at_least(2),
    .subcommands = kLatencySubcommands,
};

}  // namespace skein
