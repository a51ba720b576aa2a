// Finds out how many CPU cores this process can keep busy.
#pragma once

#include <filesystem>
#include <optional>
#include <string_view>

namespace skein {

// Returns the lowest CPU quota of this process's cgroup and its ancestors in cores, rounded up, or nullopt if
// there is none. It supports cgroup v1 and v2. Tests pass another `root` for /proc and /sys.
[[nodiscard]] std::optional<int> cgroup_cpu_quota(const std::filesystem::path& root = "/");

// Returns the number of cores in the CPU affinity mask, limited by the cgroup's quota. `cpu_list` is the
// value of server_cpulist, which replaces the mask if it is set.
[[nodiscard]] int available_cores(std::string_view cpu_list);

}  // namespace skein
