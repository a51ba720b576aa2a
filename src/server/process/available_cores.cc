#include <skein/server/process/available_cores.h>

#include <algorithm>
#include <climits>
#include <cstdint>
#include <fstream>
#include <string>
#include <thread>

#include <skein/server/process/cpu_list.h>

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

}  // namespace

std::optional<int> cgroup_cpu_quota(const std::filesystem::path& root) {
  std::optional<int> lowest;
  std::ifstream groups(root / "proc/self/cgroup");
  for (std::string id, controllers, group; std::getline(groups, id, ':') &&
                                           std::getline(groups, controllers, ':') &&
                                           std::getline(groups, group);) {
    if (!controllers.empty() && ("," + controllers + ",").find(",cpu,") == std::string::npos) continue;
    // Check the cgroup and each ancestor up to the root of the mount. In a container, the process's own
    // cgroup may be mounted as the root, and the longer paths then do not exist.
    for (auto path = std::filesystem::path(group).relative_path();; path = path.parent_path()) {
      if (const auto quota = quota_in(root / "sys/fs/cgroup" / controllers / path))
        lowest = std::min(*quota, lowest.value_or(INT_MAX));
      if (path.empty()) break;
    }
  }
  return lowest;
}

int available_cores(std::string_view cpu_list) {
  int cores = static_cast<int>(std::thread::hardware_concurrency());
  cpu_set_t mask;
  if (const auto listed = cpu_list.empty() ? std::nullopt : parse_cpu_list(cpu_list)) {
    cores = std::min(cores, CPU_COUNT(&*listed));
  } else if (::sched_getaffinity(0, sizeof mask, &mask) == 0) {
    cores = CPU_COUNT(&mask);
  }
  return std::max(1, std::min(cores, cgroup_cpu_quota().value_or(INT_MAX)));
}

}  // namespace skein
