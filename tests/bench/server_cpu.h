// The CPU time of servers, as the system counts it.
#pragma once

#include <unistd.h>

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <span>
#include <system_error>

#include <fmt/format.h>

namespace skein::bench {

// Nanoseconds on a CPU, over all threads of the processes.
[[nodiscard]] inline std::uint64_t cpu_time(std::span<const int> pids) {
  std::uint64_t sum = 0;
  for (const int pid : pids) {
    std::error_code gone;
    for (const auto& task : std::filesystem::directory_iterator(fmt::format("/proc/{}/task", pid), gone)) {
      std::uint64_t nanoseconds = 0;
      std::ifstream(task.path() / "schedstat") >> nanoseconds;
      sum += nanoseconds;
    }
  }
  return sum;
}

// The same for the main threads alone.
[[nodiscard]] inline std::uint64_t main_thread_cpu_time(std::span<const int> pids) {
  std::uint64_t sum = 0;
  for (const int pid : pids) {
    std::uint64_t nanoseconds = 0;
    std::ifstream(fmt::format("/proc/{}/schedstat", pid)) >> nanoseconds;
    sum += nanoseconds;
  }
  return sum;
}

// The kernel adds a running thread's time only when it is next scheduled: asks until the
// idle servers have gone to sleep and the figure stands still.
[[nodiscard]] inline std::uint64_t settled_cpu_time(std::span<const int> pids) {
  std::uint64_t last = cpu_time(pids);
  for (int attempt = 0; attempt < 50 && !pids.empty(); ++attempt) {
    ::usleep(500);
    const std::uint64_t now = cpu_time(pids);
    if (now == last) break;
    last = now;
  }
  return last;
}

}  // namespace skein::bench
