// Reads the limits that a container or systemd sets for this process. Each limit is the lowest among the
// process's cgroup (v1 or v2) and its ancestors, or nullopt if there is none. /proc and /sys are looked up
// under `root`, which tests override.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>

namespace skein {

// Returns the CPU quota in cores, rounded up.
[[nodiscard]] std::optional<int> cgroup_cpu_quota(const std::filesystem::path& root = "/");
// Returns the memory limit in bytes.
[[nodiscard]] std::optional<std::uint64_t> cgroup_memory_limit(const std::filesystem::path& root = "/");

}  // namespace skein
