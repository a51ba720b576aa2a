// Names nodes and slots in log lines, replies and findings.
#pragma once

#include <iterator>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include <skein/cluster/topology/topology.h>

namespace skein {

// Returns a text such as "127.0.0.1:7001 (9cf28549)".
[[nodiscard]] std::string name_node(const Node& node);
// Also accepts a node that is no longer known.
[[nodiscard]] std::string name_or_id(const Topology& topology, const NodeId& id);
// Returns a text such as "0-49, 100".
[[nodiscard]] std::string describe_slots(const SlotBitmap& slots);

namespace doctor {

// list() names this many items, and counts the rest.
inline constexpr std::size_t kNamed = 6;

template <typename Items, typename Show>
std::string list(const Items& items, Show&& show, std::string_view between = ", ") {
  std::string text;
  std::size_t named = 0;
  for (const auto& item : items) {
    if (named == kNamed) return fmt::format("{} and {} more", text, items.size() - named);
    fmt::format_to(std::back_inserter(text), "{}{}", named++ == 0 ? "" : between, show(item));
  }
  return text;
}

}  // namespace doctor

}  // namespace skein
