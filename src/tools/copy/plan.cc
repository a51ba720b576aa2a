#include "plan.h"

#include <algorithm>
#include <array>
#include <cmath>

#include <fmt/format.h>

#include <skein/cluster/topology/slot_bitmap.h>

#include "backup/progress.h"

namespace skein::copy {

void Plan::add(Topic topic, std::string text) {
  rows_.insert(std::ranges::upper_bound(rows_, topic, {}, &Row::topic), {topic, std::move(text)});
}

void Plan::add_obstacle(std::string text, std::string downtime_advice) {
  text.erase(text.find_last_not_of('.') + 1);
  if (!std::ranges::contains(obstacles_, text, &Obstacle::text))
    obstacles_.push_back({std::move(text), std::move(downtime_advice)});
}

std::string Plan::text() const {
  constexpr std::array kLabels{"Source:", "Target:",  "Data:",    "Memory:", "Method:",     "Pause:",
                               "Fence:",  "Workers:", "Differs:", "Note:",   "Not checked:"};
  std::string text = "Plan";
  const auto add_row = [&](std::string_view label, std::string_view value) {
    text += fmt::format("\n  {:13}{}", label, value);
  };
  for (const Row& row : rows_) add_row(kLabels[static_cast<std::size_t>(row.topic)], row.text);
  add_row("Result:", obstacles_.empty()
                         ? "nothing blocks the copy"
                         : counted(obstacles_.size(), "obstacle blocks", "obstacles block") + " the copy");
  return text;
}

Result<void> Plan::verdict() const {
  if (obstacles_.empty()) return {};
  const bool advises_downtime =
      std::ranges::none_of(obstacles_, [](const Obstacle& each) { return each.downtime_advice.empty(); });
  const bool is_list = obstacles_.size() > 1;
  std::string text = is_list ? fmt::format("there are {} obstacles:", obstacles_.size()) : "";
  for (const Obstacle& obstacle : obstacles_) {
    text += (is_list ? "\n  - " : "") + obstacle.text;
    if (advises_downtime) text += ", or " + obstacle.downtime_advice;
  }
  return Error(text);
}

Fit decide_fit(std::uint64_t bytes, std::uint64_t least_bytes, const std::vector<Capacity>& shards) {
  const auto is_unlimited = [](const Capacity& shard) { return shard.bytes == UINT64_MAX; };
  if (std::ranges::all_of(shards, is_unlimited)) return Fit::kNoLimit;
  double total = 0;
  bool fits = true;
  for (const Capacity& shard : shards) {
    const auto capacity = static_cast<double>(shard.bytes);
    total += capacity;
    fits = fits && static_cast<double>(bytes) * static_cast<double>(shard.slots) / kSlotCount <= capacity;
  }
  if (fits) return Fit::kFits;
  return static_cast<double>(least_bytes) > total ? Fit::kDoesNotFit : Fit::kMayNotFit;
}

std::string show_bytes(std::uint64_t bytes) {
  const auto value = static_cast<double>(bytes);
  if (value < 1e6) return fmt::format("{:.0f} kB", std::ceil(value / 1e3));
  return value < 1e9 ? fmt::format("{:.1f} MB", value / 1e6) : fmt::format("{:.1f} GB", value / 1e9);
}

}  // namespace skein::copy
