// Finds out how many CPU cores this process can keep busy.
#pragma once

#include <filesystem>
#include <optional>
#include <string_view>

namespace skein {

// Returns this process's CPU quota in cores, rounded up, or nullopt if it has none. The quota is the lowest
// among the process's cgroup (v1 or v2) and that cgroup's ancestors. /proc and /sys are looked up under
// `root`, which tests override.
[[nodiscard]] std::optional<int> cgroup_cpu_quota(const std::filesystem::path& root = "/");

// Returns the number of cores in the CPU affinity mask, limited by the cgroup's quota. `cpu_list` is the
// value of server_cpulist, which replaces the mask if it is set.
[[nodiscard]] int available_cores(std::string_view cpu_list);

}  // namespace skein
