#include "marker.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/cluster/topology/slot_ranges.h>

namespace skein::copy {

Marker Marker::parse(std::string_view text) {
  Marker marker;
  while (!text.empty()) {
    std::string_view line = take_until('\n', text);
    const std::string_view kind = take_until(' ', line);
    if (kind == "selection") marker.selection = std::exchange(line, {});
    const std::string run_id(take_until(' ', line));
    const auto number = parse_uint64(take_until(' ', line));
    if (!number) continue;
    if (const auto slots = parse_slot_ranges(line); slots && kind == "source")
      marker.shards.push_back({run_id, *number, *slots});
    if (parse_uint64(line) && kind == "unfenced")
      marker.unfenced[run_id] = {std::to_string(*number), std::string(line)};
  }
  return marker;
}

std::string Marker::text() const {
  std::string text;
  for (const SourceShard& shard : shards)
    text += fmt::format("source {} {} {}\n", shard.run_id, shard.keys, format_slot_ranges(shard.slots));
  for (const auto& [run_id, rule] : unfenced)
    text += fmt::format("unfenced {} {} {}\n", run_id, rule.replicas, rule.max_lag);
  if (!selection.empty()) text += fmt::format("selection {}\n", selection);
  return text;
}

std::string Marker::find_lost_keys(const std::vector<SourceShard>& now) const {
  for (const SourceShard& before : shards) {
    if (std::ranges::find(now, before.run_id, &SourceShard::run_id) != now.end()) continue;
    std::uint64_t keys = 0;
    for (const SourceShard& shard : now) keys += (shard.slots & before.slots).empty() ? 0 : shard.keys;
    if (2 * keys < before.keys)
      return fmt::format("after a restart or a failover, {} has {} keys instead of {}",
                         shards.size() == 1
                             ? "the source"
                             : fmt::format("the source's shard with slot {}", first_slot(before.slots).value),
                         keys, before.keys);
  }
  return {};
}

}  // namespace skein::copy
