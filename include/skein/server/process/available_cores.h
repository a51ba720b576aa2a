// Finds out how many CPU cores this process can keep busy.
#pragma once

#include <string_view>

namespace skein {

// Returns the number of cores in the CPU affinity mask, limited by the cgroup's quota. `cpu_list` is the
// value of server_cpulist, which replaces the mask if it is set.
[[nodiscard]] int available_cores(std::string_view cpu_list);

}  // namespace skein
