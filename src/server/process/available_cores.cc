#include <skein/server/process/available_cores.h>

#include <algorithm>
#include <climits>
#include <thread>

#include <skein/server/process/cgroup.h>
#include <skein/server/process/cpu_list.h>

namespace skein {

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
