#include <skein/server/process/system_checks.h>

#include <fstream>

#include <unistd.h>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/config/settings.h>
#include <skein/server/process/cgroup.h>

namespace skein {

namespace {

constexpr std::uint64_t kSmallMemory = 1024 * 1024;

std::optional<std::string> first_line(const char* path) {
  std::ifstream file(path);
  std::string line;
  if (!std::getline(file, line)) return std::nullopt;
  return line;
}

std::optional<std::int64_t> first_number(const char* path) {
  const auto line = first_line(path);
  return line ? parse_int64(*line) : std::nullopt;
}

// Slow clock sources ask a device or the hypervisor each time; every turn of the server reads the clock.
std::string clock_trouble(const SystemFacts& facts) {
  if (!facts.clock_source) return "";
  for (const std::string_view slow : {"hpet", "acpi_pm", "jiffies", "xen", "pit"}) {
    if (*facts.clock_source == slow) {
      return fmt::format(
          "The kernel's clock source '{}' is slow. See "
          "/sys/devices/system/clocksource/clocksource0/available_clocksource for others.",
          slow);
    }
  }
  return "";
}

}  // namespace

SystemFacts read_system_facts() {
  return {.somaxconn = first_number("/proc/sys/net/core/somaxconn"),
          .clock_source = first_line("/sys/devices/system/clocksource/clocksource0/current_clocksource"),
          .container_memory_limit = cgroup_memory_limit(),
          .physical_memory = static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES) * ::sysconf(_SC_PAGESIZE))};
}

std::vector<SystemCheck> check_system(const SystemFacts& facts) {
  return {{"slow-clocksource", clock_trouble(facts)}};
}

std::vector<std::string> start_warnings(const SystemFacts& facts, const Settings& settings) {
  std::vector<std::string> warnings;
  if (facts.somaxconn && settings.tcp_backlog > *facts.somaxconn) {
    warnings.push_back(
        fmt::format("The TCP backlog setting of {} cannot be enforced because /proc/sys/net/core/somaxconn "
                    "is set to the lower value of {}.",
                    settings.tcp_backlog, *facts.somaxconn));
  }
  const std::string ignored = " " + to_lower(settings.ignore_warnings) + " ";
  for (const auto& check : check_system(facts)) {
    if (check.trouble.empty() || ignored.find(" " + to_lower(check.name) + " ") != std::string::npos)
      continue;
    warnings.push_back(check.trouble);
  }
  return warnings;
}

std::vector<std::string> maxmemory_warnings(const SystemFacts& facts, const Settings& settings) {
  std::vector<std::string> warnings;
  if (settings.maxmemory > 0 && settings.maxmemory < kSmallMemory) {
    warnings.push_back(
        fmt::format("maxmemory is less than 1MB ({} bytes): was a unit forgotten?", settings.maxmemory));
  }
  // The server keeps within its container's limit by itself.
  const std::uint64_t usable =
      std::min(settings.maxmemory, facts.container_memory_limit.value_or(UINT64_MAX));
  if (facts.physical_memory && usable > *facts.physical_memory) {
    warnings.push_back(fmt::format(
        "maxmemory ({} MiB) is above this host's RAM ({} MiB), so the kernel may kill the server before maxmemory takes effect. Lower maxmemory.",
        settings.maxmemory >> 20, *facts.physical_memory >> 20));
  }
  return warnings;
}

}  // namespace skein
