// Commands that were added after Skein's first releases and can do what an older command does. A
// configuration that restricts the older command by name, with `rename-command` or an ACL rule, may predate
// the newer one.
//
// docs/reference/access.md#acl-users lists the same pairs for users.
#pragma once

#include <algorithm>
#include <array>
#include <string_view>

namespace skein {

struct CommandOverlap {
  std::string_view newer;
  std::string_view older;
  // If true, a restriction on `older` also applies to `newer`, unless the configuration mentions `newer`
  // itself. If false, the server only logs a warning, because applications may already depend on `newer`.
  bool inherits = false;
};

inline constexpr auto kCommandOverlaps = std::to_array<CommandOverlap>({
    {.newer = "commandlog|get", .older = "slowlog|get", .inherits = true},
    {.newer = "commandlog|len", .older = "slowlog|len", .inherits = true},
    {.newer = "commandlog|reset", .older = "slowlog|reset", .inherits = true},
    {.newer = "clusterscan", .older = "scan"},
    {.newer = "hotkeys|get", .older = "scan"},
    {.newer = "increx", .older = "incr"},
    {.newer = "increx", .older = "incrby"},
    {.newer = "increx", .older = "incrbyfloat"},
    {.newer = "xackdel", .older = "xack"},
    {.newer = "xackdel", .older = "xdel"},
    {.newer = "xdelex", .older = "xdel"},
    {.newer = "xnack", .older = "xclaim"},
    {.newer = "cluster|drain", .older = "cluster|forget"},
    {.newer = "cluster|drain", .older = "cluster|setslot"},
    {.newer = "cluster|migrateslots", .older = "cluster|setslot"},
    {.newer = "cluster|rebalance", .older = "cluster|setslot"},
    {.newer = "cluster|syncslots", .older = "cluster|setslot"},
    {.newer = "cluster|slot-stats", .older = "cluster|countkeysinslot"},
    {.newer = "sentinel|get-primary-addr-by-name", .older = "sentinel|get-master-addr-by-name"},
    {.newer = "sentinel|is-primary-down-by-addr", .older = "sentinel|is-master-down-by-addr"},
    {.newer = "sentinel|primaries", .older = "sentinel|masters"},
    {.newer = "sentinel|primary", .older = "sentinel|master"},
});

// Returns "slowlog" for both "slowlog|get" and "slowlog".
[[nodiscard]] constexpr std::string_view top_level_name(std::string_view name) {
  return name.substr(0, name.find('|'));
}

// Returns whether the lowercase `name` is `overlap.newer` or its container command, such as "commandlog". A
// container does not count if `overlap.older` belongs to it too.
[[nodiscard]] constexpr bool names_newer_command(const CommandOverlap& overlap, std::string_view name) {
  return name == overlap.newer ||
         (name == top_level_name(overlap.newer) && name != top_level_name(overlap.older));
}

[[nodiscard]] constexpr bool is_overlapping_command(std::string_view name) {
  return std::ranges::any_of(kCommandOverlaps,
                             [&](const CommandOverlap& each) { return names_newer_command(each, name); });
}

}  // namespace skein
