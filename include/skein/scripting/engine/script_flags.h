// The flags that a script declares in its first line, or a function when it is registered.
#pragma once

#include <cstdint>
#include <string_view>

namespace skein {

using ScriptFlags = std::uint8_t;

namespace script_flag {
enum : ScriptFlags {
  kNoWrites = 1U << 0,
  kAllowOom = 1U << 1,
  kAllowStale = 1U << 2,
  kNoCluster = 1U << 3,
  kAllowCrossSlot = 1U << 4,
  // The script has no `#!lua` shebang, so conditions such as OOM are checked for each command that it runs,
  // instead of before it starts.
  kUndeclared = 1U << 5,
};
}  // namespace script_flag

struct ScriptFlagName {
  ScriptFlags flag;
  std::string_view name;
};

// The flag names, in the order in which FUNCTION LIST prints them.
inline constexpr ScriptFlagName kScriptFlagNames[] = {
    {script_flag::kNoWrites, "no-writes"},
    {script_flag::kAllowOom, "allow-oom"},
    {script_flag::kAllowStale, "allow-stale"},
    {script_flag::kNoCluster, "no-cluster"},
    {script_flag::kAllowCrossSlot, "allow-cross-slot-keys"},
};

// Returns the flag with this name, or 0 if the name is unknown.
[[nodiscard]] constexpr ScriptFlags find_script_flag(std::string_view name) {
  for (const auto& row : kScriptFlagNames) {
    if (row.name == name) return row.flag;
  }
  return 0;
}

}  // namespace skein
