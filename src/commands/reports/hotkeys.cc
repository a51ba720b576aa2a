// HOTKEYS: starts, stops and reports a search for the keys that use the most CPU time or network bytes.
#include <skein/cluster/node/node.h>
#include <skein/command/handling/help.h>
#include <skein/command/handling/typed_key.h>
#include <skein/command/node_facts.h>
#include <skein/command/table/grammar.h>
#include <skein/services/process_actions.h>
#include <skein/services/services.h>
#include <skein/stats/command_stats.h>

#include "family.h"

namespace skein {

namespace {

CpuTime read_cpu_time(const Call& call) { return cpu_time_of(services_of(call).process.info_facts()); }

// Parses the arguments of HOTKEYS START. On invalid input, each method replies with an error and returns
// false.
class HotKeysParser {
 public:
  explicit HotKeysParser(Call& call) : call_(call) {}

  bool parse() {
    if (!parse_metrics()) return false;
    while (at_ < call_.size()) {
      if (at_ + 1 == call_.size()) return refuse(errors::kSyntax);
      if (!parse_option(at_++)) return false;
    }
    return true;
  }

  HotKeys::Options options;

 private:
  bool refuse(std::string_view error) {
    call_.reply.error(error);
    return false;
  }

  bool parse_number(std::size_t& into, std::int64_t highest, std::string_view error) {
    const auto number = parse_int64(call_.arg(at_++));
    if (!number || *number < 1 || *number > highest) return refuse(error);
    into = static_cast<std::size_t>(*number);
    return true;
  }

  bool parse_metrics() {
    if (call_.size() < 4 || !call_.is_word(2, "metrics")) return refuse("ERR METRICS parameter is required");
    std::size_t count = 0;
    if (!parse_number(count, 2, "ERR METRICS count must be > 0 and <= 2")) return false;
    if (count > call_.size() - at_)
      return refuse("ERR METRICS count does not match number of metric types provided");
    for (; count > 0; --count, ++at_) {
      const bool is_cpu = call_.is_word(at_, "cpu");
      if (!is_cpu && !call_.is_word(at_, "net")) continue;
      if (std::exchange(is_cpu ? options.by_cpu : options.by_net, true))
        return refuse(fmt::format("ERR METRICS {} defined more than once!", is_cpu ? "CPU" : "NET"));
    }
    return options.by_cpu || options.by_net ||
           refuse("ERR METRICS no valid metrics passed. Supported: CPU|NET");
  }

  bool parse_option(std::size_t word) {
    if (call_.is_word(word, "count"))
      return parse_number(options.count, 64, "ERR COUNT must be between 1 and 64");
    if (call_.is_word(word, "slots")) return parse_slots();
    std::size_t number = 0;
    if (call_.is_word(word, "sample")) {
      if (!parse_number(number, INT32_MAX, "ERR SAMPLE ratio must be positive")) return false;
      options.sample_ratio = number;
      return true;
    }
    if (!call_.is_word(word, "duration")) return refuse(errors::kSyntax);
    if (!parse_number(number, 1'000'000, "ERR DURATION must be between 1 and 1000000")) return false;
    options.duration = seconds{number};
    return true;
  }

  bool parse_slots() {
    const ClusterNode* const cluster = services_of(call_).cluster;
    if (cluster == nullptr) return refuse("ERR SLOTS parameter cannot be used in non-cluster mode");
    if (options.slots.any()) return refuse("ERR SLOTS parameter already specified");
    std::size_t count = 0;
    if (!parse_number(count, kSlotCount, "ERR SLOTS count must be between 1 and 16384")) return false;
    if (count > call_.size() - at_) return refuse("ERR not enough slot numbers provided");
    for (; count > 0; --count) {
      const auto slot = read_slot(call_, at_++);
      if (!slot) return false;
      if (!cluster->topology().is_in_own_shard(*slot))
        return refuse(fmt::format("ERR slot {} not handled by this node", slot->value));
      if (options.slots[slot->value]) return refuse("ERR duplicate slot number");
      options.slots.set(slot->value);
    }
    return true;
  }

  Call& call_;
  std::size_t at_ = 3;
};

void hotkeys_start(Call& call) {
  TrafficStats& traffic = services_of(call).stats.traffic;
  if (traffic.is_tracking_keys()) return call.reply.error("ERR hotkey tracking session already in progress");
  HotKeysParser parser(call);
  if (!parser.parse()) return;
  traffic.set_hot_keys(std::make_unique<HotKeys>(parser.options, call.now, read_cpu_time(call),
                                                 call.node.facts.ticks_per_micro,
                                                 call.keyspace.context().random.next()));
  call.reply.ok();
}

void hotkeys_stop(Call& call) {
  TrafficStats& traffic = services_of(call).stats.traffic;
  if (!traffic.is_tracking_keys()) return call.reply.null();
  traffic.stop_hot_keys(call.now.mono, read_cpu_time(call));
  call.reply.ok();
}

void hotkeys_reset(Call& call) {
  TrafficStats& traffic = services_of(call).stats.traffic;
  if (traffic.is_tracking_keys())
    return call.reply.error("ERR hotkey tracking session in progress, stop tracking first");
  traffic.set_hot_keys(nullptr);
  call.reply.ok();
}

// Replies with the slot ranges that HOTKEYS tracks. Without the SLOTS option, a cluster node lists its
// shard's slots.
void reply_selected_slots(Call& call, const HotKeys& session) {
  const ClusterNode* const cluster = services_of(call).cluster;
  std::vector<std::pair<int, int>> ranges;
  for (std::uint16_t slot = 0; slot < kSlotCount; ++slot) {
    const bool is_selected = session.selects_slots
                                 ? session.options.slots[slot]
                                 : cluster == nullptr || cluster->topology().is_in_own_shard({slot});
    if (!is_selected) continue;
    if (ranges.empty() || ranges.back().second != slot - 1) ranges.emplace_back(slot, slot);
    ranges.back().second = slot;
  }
  call.reply.array(ranges.size());
  for (const auto& [first, last] : ranges) {
    call.reply.array(first == last ? 1 : 2);
    call.reply.integer(first);
    if (first != last) call.reply.integer(last);
  }
}

void reply_top_keys(Call& call, const TopKeys& keys, std::size_t count, double units) {
  const auto heaviest = keys.heaviest(count);
  call.reply.array(2 * heaviest.size());
  for (const auto& [key, weight] : heaviest) {
    call.reply.bulk(key);
    call.reply.integer(static_cast<std::int64_t>(static_cast<double>(weight) / units));
  }
}

void hotkeys_get(Call& call) {
  const HotKeys* const session = services_of(call).stats.traffic.hot_keys();
  if (session == nullptr) return call.reply.null();
  const HotKeys::Options& options = session->options;
  const HotKeys::Moment end = session->end.value_or(HotKeys::Moment{call.now.mono, read_cpu_time(call)});
  const double ticks_per_micro = session->ticks_per_micro;
  const auto micros = [&](const CallCost& cost) { return static_cast<double>(cost.ticks) / ticks_per_micro; };
  std::vector<std::pair<std::string_view, std::int64_t>> totals;
  const auto total = [&](bool is_shown, std::string_view name, auto value) {
    if (is_shown) totals.emplace_back(name, static_cast<std::int64_t>(value));
  };
  const bool is_sampled = session->selects_slots && options.sample_ratio > 1;
  total(is_sampled, "sampled-commands-selected-slots-us", micros(session->sampled));
  total(session->selects_slots, "all-commands-selected-slots-us", micros(session->selected));
  total(true, "all-commands-all-slots-us", micros(session->all));
  total(is_sampled, "net-bytes-sampled-commands-selected-slots", session->sampled.bytes());
  total(session->selects_slots, "net-bytes-all-commands-selected-slots", session->selected.bytes());
  total(true, "net-bytes-all-commands-all-slots", session->all.bytes());
  total(true, "collection-start-time-unix-ms", session->started_at.value);
  total(true, "collection-duration-ms",
        std::chrono::duration_cast<milliseconds>(end.at - session->start.at).count());
  total(options.by_cpu, "total-cpu-time-user-ms", (end.cpu.user - session->start.cpu.user).count());
  total(options.by_cpu, "total-cpu-time-sys-ms", (end.cpu.system - session->start.cpu.system).count());
  total(options.by_net, "total-net-bytes", session->sampled.bytes());

  ReplyWriter& reply = call.reply;
  reply.array(1);
  reply.map(3 + totals.size() + (options.by_cpu ? 1 : 0) + (options.by_net ? 1 : 0));
  reply.bulk("tracking-active");
  reply.integer(session->is_active() ? 1 : 0);
  reply.bulk("sample-ratio");
  reply.integer(static_cast<std::int64_t>(options.sample_ratio));
  reply.bulk("selected-slots");
  reply_selected_slots(call, *session);
  for (const auto& [name, value] : totals) {
    reply.bulk(name);
    reply.integer(value);
  }
  if (options.by_cpu) {
    reply.bulk("by-cpu-time-us");
    reply_top_keys(call, session->by_cpu, options.count, ticks_per_micro);
  }
  if (options.by_net) {
    reply.bulk("by-net-bytes");
    reply_top_keys(call, session->by_net, options.count, 1);
  }
}

constexpr ArgSpec kMetricsParts[] = {int_arg("count"), optional(word_arg("cpu", "CPU")),
                                     optional(word_arg("net", "NET"))};
constexpr ArgSpec kSlotsParts[] = {int_arg("count"), multiple(int_arg("slot"))};
constexpr ArgSpec kHotkeysStartArgs[] = {
    {.name = "metrics", .type = ArgType::kBlock, .token = "METRICS", .arguments = kMetricsParts},
    optional(int_arg("k", "COUNT")),
    optional(int_arg("seconds", "DURATION")),
    optional(int_arg("ratio", "SAMPLE")),
    optional({.name = "slots", .type = ArgType::kBlock, .token = "SLOTS", .arguments = kSlotsParts})};

constexpr CommandSpec hotkeys_subcommand(std::string_view name, std::string_view summary, Handler handler,
                                         std::span<const ArgSpec> args = {},
                                         FixedList<std::string_view, 4> tips = {"request_policy:special"}) {
  return {.name = name,
          .summary = summary,
          .complexity = "O(1)",
          .since = "8.6.0",
          .group = Group::kServer,
          .arity = args.empty() ? exactly(2) : at_least(2),
          .flags = flag::kAdmin | flag::kNoScript,
          .args = args,
          .tips = tips,
          .handler = handler};
}

constexpr CommandSpec kHotkeysGet = without_audit(
    hotkeys_subcommand("GET", "Returns the hottest keys of the current or last session.", hotkeys_get, {},
                       {"nondeterministic_output", "request_policy:special", "response_policy:special"}));
constexpr CommandSpec kHotkeysReset =
    hotkeys_subcommand("RESET", "Discards the results of a stopped session.", hotkeys_reset);
constexpr CommandSpec kHotkeysStart =
    hotkeys_subcommand("START", "Starts to track keys by CPU time, network bytes or both.", hotkeys_start,
                       kHotkeysStartArgs);
constexpr CommandSpec kHotkeysStop =
    hotkeys_subcommand("STOP", "Stops tracking, and keeps the results.", hotkeys_stop);
constexpr CommandSpec kHotkeysHelp = help_spec("8.6.0", Group::kServer);
constexpr const CommandSpec* kHotkeysSubcommands[] = {&kHotkeysGet, &kHotkeysHelp, &kHotkeysReset,
                                                      &kHotkeysStart, &kHotkeysStop};

}  // namespace

constexpr CommandSpec kHotkeys{
    .name = "HOTKEYS",
    .summary = "Finds the keys that use the most CPU time or network bytes.",
    .complexity = "Depends on the subcommand.",
    .since = "8.6.0",
    .group = Group::kServer,
    .arity = at_least(2),
    .subcommands = kHotkeysSubcommands,
};

}  // namespace skein
