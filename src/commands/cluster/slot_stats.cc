// CLUSTER SLOT-STATS: the keys, CPU time and client traffic of each slot in this node's shard.
#include <algorithm>
#include <array>

#include <skein/command/handling/typed_key.h>
#include <skein/command/table/grammar.h>
#include <skein/stats/command_stats.h>

#include "family.h"

namespace skein {

namespace {

struct SlotMetric {
  std::string_view name;
  bool (Settings::*is_enabled)() const;  // Null if the metric is always available.
  std::uint64_t (*read)(const Call& call, Slot slot);
};

CallCost cost_of_slot(const Call& call, Slot slot) { return services_of(call).stats.traffic.cost_of(slot); }

constexpr auto kSlotMetrics = std::to_array<SlotMetric>({
    {"key-count", nullptr,
     [](const Call& call, Slot slot) -> std::uint64_t { return call.db().count_in_slot(slot); }},
    {"cpu-usec", &Settings::counts_slot_cpu,
     [](const Call& call, Slot slot) {
       return static_cast<std::uint64_t>(static_cast<double>(cost_of_slot(call, slot).ticks) /
                                         call.node.facts.ticks_per_micro);
     }},
    {"network-bytes-in", &Settings::counts_slot_traffic,
     [](const Call& call, Slot slot) { return cost_of_slot(call, slot).bytes_in; }},
    {"network-bytes-out", &Settings::counts_slot_traffic,
     [](const Call& call, Slot slot) { return cost_of_slot(call, slot).bytes_out; }},
});

std::vector<SlotMetric> enabled_metrics(const Settings& settings) {
  std::vector<SlotMetric> enabled;
  std::ranges::copy_if(kSlotMetrics, std::back_inserter(enabled), [&](const SlotMetric& metric) {
    return metric.is_enabled == nullptr || (settings.*metric.is_enabled)();
  });
  return enabled;
}

std::vector<Slot> own_slots(const ClusterNode& member, Slot first, Slot last) {
  std::vector<Slot> slots;
  for (const OwnedRange& range : member.topology().owned_ranges()) {
    if (!member.topology().is_in_own_shard(range.first)) continue;
    const Slot end = std::min(last, range.last);
    for (Slot slot = std::max(first, range.first); slot.value <= end.value; ++slot.value)
      slots.push_back(slot);
  }
  return slots;
}

void reply_slot_stats(Call& call, std::span<const Slot> slots) {
  const auto metrics = enabled_metrics(call.node.settings);
  call.reply.array(slots.size());
  for (const Slot slot : slots) {
    call.reply.array(2);
    call.reply.integer(slot.value);
    call.reply.map(metrics.size());
    for (const SlotMetric& metric : metrics) {
      call.reply.bulk(metric.name);
      call.reply.integer(static_cast<std::int64_t>(metric.read(call, slot)));
    }
  }
}

void slot_stats_of_range(Call& call, const ClusterNode& member) {
  const auto first = read_slot(call, 3);
  const auto last = first ? read_slot(call, 4) : std::nullopt;
  if (!last) return;
  if (first->value > last->value) {
    return call.reply.error(fmt::format("ERR Start slot number {} is greater than end slot number {}",
                                        first->value, last->value));
  }
  reply_slot_stats(call, own_slots(member, *first, *last));
}

void slot_stats_in_order(Call& call, const ClusterNode& member) {
  const auto metrics = enabled_metrics(call.node.settings);
  const auto metric =
      std::ranges::find_if(metrics, [&](const SlotMetric& each) { return call.is_word(3, each.name); });
  if (metric == metrics.end()) return call.reply.error("ERR Unrecognized sort metric for ORDERBY.");
  std::optional<std::int64_t> limit;
  std::optional<bool> ascending;
  for (std::size_t at = 4; at < call.size(); ++at) {
    bool is_repeated = false;
    if (call.is_word(at, "limit") && at + 1 < call.size()) {
      is_repeated = std::exchange(limit, parse_int64(call.arg(++at))).has_value();
      if (!limit || *limit < 1 || *limit > kSlotCount)
        return call.reply.error("ERR Limit has to lie in between 1 and 16384 (maximum number of slots).");
    } else if (call.is_word(at, "asc") || call.is_word(at, "desc")) {
      is_repeated = std::exchange(ascending, call.is_word(at, "asc")).has_value();
    } else {
      return call.reply.error(errors::kSyntax);
    }
    if (is_repeated) return call.reply.error("ERR Multiple filters of the same type are disallowed.");
  }

  std::vector<Slot> slots = own_slots(member, {0}, {kSlotCount - 1});
  std::vector<std::uint64_t> values(kSlotCount);
  for (const Slot slot : slots) values[slot.value] = metric->read(call, slot);
  const auto comes_first = [&](Slot a, Slot b) {
    if (values[a.value] == values[b.value]) return a.value < b.value;
    return ascending.value_or(false) ? values[a.value] < values[b.value] : values[a.value] > values[b.value];
  };
  if (limit && *limit < std::ssize(slots)) {
    std::ranges::nth_element(slots, slots.begin() + *limit, comes_first);
    slots.resize(static_cast<std::size_t>(*limit));
  }
  std::ranges::stable_sort(slots, comes_first);
  reply_slot_stats(call, slots);
}

void slot_stats(Call& call, ClusterNode& member) {
  if (call.is_word(2, "slotsrange") && call.size() == 5) return slot_stats_of_range(call, member);
  if (call.is_word(2, "orderby")) return slot_stats_in_order(call, member);
  refuse_extra_arguments(call);
}

constexpr ArgSpec kStatsRange[] = {int_arg("start-slot"), int_arg("end-slot")};
constexpr ArgSpec kStatsDirections[] = {word_arg("asc", "ASC"), word_arg("desc", "DESC")};
constexpr ArgSpec kStatsOrder[] = {text_arg("metric"), optional(int_arg("limit", "LIMIT")),
                                   optional(one_of("order", kStatsDirections))};
constexpr ArgSpec kStatsFilters[] = {
    {.name = "slotsrange", .type = ArgType::kBlock, .token = "SLOTSRANGE", .arguments = kStatsRange},
    {.name = "orderby", .type = ArgType::kBlock, .token = "ORDERBY", .arguments = kStatsOrder}};
constexpr ArgSpec kSlotStatsArgs[] = {one_of("filter", kStatsFilters)};

}  // namespace

constexpr CommandSpec kClusterSlotStats{
    .name = "SLOT-STATS",
    .summary = "Returns the number of keys, the CPU time and the traffic of this shard's slots.",
    .complexity = "O(N) for a range and O(N*log(N)) with ORDERBY, where N is the number of slots",
    .since = "8.2.0",
    .group = Group::kCluster,
    .arity = at_least(4),
    .flags = flag::kLoading | flag::kStale,
    .args = kSlotStatsArgs,
    .tips = {"nondeterministic_output", "request_policy:all_shards"},
    .handler = on_member<slot_stats>,
};

}  // namespace skein
