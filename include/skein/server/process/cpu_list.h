// Sets the CPU affinity of threads and processes, for server_cpulist and the related directives.
#pragma once

#include <sched.h>
#include <sys/types.h>

#include <optional>
#include <string_view>

#include <skein/base/result.h>

namespace skein {

// Parses a list of CPU numbers, ranges and ranges with a step, such as "0-3,8-14:2". Returns nullopt if it is
// invalid.
[[nodiscard]] std::optional<cpu_set_t> parse_cpu_list(std::string_view list);

// Sets the CPU affinity of a thread or process; ID 0 means the calling thread. An empty list changes nothing.
[[nodiscard]] Result<void> set_affinity(std::string_view list, pid_t pid = 0);

}  // namespace skein
