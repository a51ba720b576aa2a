#include <skein/server/process/cgroup.h>

#include <algorithm>
#include <climits>
#include <fstream>
#include <string>

namespace skein {

namespace {

// Returns the CPU quota of one cgroup in cores, rounded up. Returns nullopt if the quota is unlimited, which
// is "max" in cgroup v2 and -1 in v1.
std::optional<int> quota_in(const std::filesystem::path& directory) {
  std::int64_t quota = 0;
  std::int64_t period = 0;
  if (!(std::ifstream(directory / "cpu.max") >> quota >> period)) {
    std::ifstream(directory / "cpu.cfs_quota_us") >> quota;
    std::ifstream(directory / "cpu.cfs_period_us") >> period;
  }
  if (quota <= 0 || period <= 0) return std::nullopt;
  return static_cast<int>(std::min<std::int64_t>((quota - 1) / period + 1, INT_MAX));
}

// Returns the memory limit of one cgroup. No limit is "max" in cgroup v2, and almost 2^63 in v1.
std::optional<std::uint64_t> memory_limit_in(const std::filesystem::path& directory) {
  std::uint64_t limit = 0;
  if (!(std::ifstream(directory / "memory.max") >> limit))
    std::ifstream(directory / "memory.limit_in_bytes") >> limit;
  if (limit == 0 || limit >= std::uint64_t{1} << 62) return std::nullopt;
  return limit;
}

template <typename Number>
std::optional<Number> lowest_cgroup_limit(const std::filesystem::path& root, const std::string& controller,
                                          std::optional<Number> (*limit_in)(const std::filesystem::path&)) {
  std::optional<Number> lowest;
  std::ifstream groups(root / "proc/self/cgroup");
  for (std::string id, controllers, group; std::getline(groups, id, ':') &&
                                           std::getline(groups, controllers, ':') &&
                                           std::getline(groups, group);) {
    if (!controllers.empty() && ("," + controllers + ",").find("," + controller + ",") == std::string::npos)
      continue;
    // Check the cgroup and each ancestor up to the root of the mount. In a container, the process's own
    // cgroup may be mounted as the root, and the longer paths then do not exist.
    for (auto path = std::filesystem::path(group).relative_path();; path = path.parent_path()) {
      if (const auto limit = limit_in(root / "sys/fs/cgroup" / controllers / path))
        lowest = std::min(*limit, lowest.value_or(*limit));
      if (path.empty()) break;
    }
  }
  return lowest;
}

}  // namespace

std::optional<int> cgroup_cpu_quota(const std::filesystem::path& root) {
  return lowest_cgroup_limit(root, "cpu", quota_in);
}

std::optional<std::uint64_t> cgroup_memory_limit(const std::filesystem::path& root) {
  return lowest_cgroup_limit(root, "memory", memory_limit_in);
}

}  // namespace skein
