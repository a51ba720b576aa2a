// Checks for what harms a server in the machine and its settings: told at start, and by --check-system.
//
// The judgements are pure; the kernel is read in one place.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/time.h>

namespace skein {

struct Settings;

// Nothing: it could not be read.
struct SystemFacts {
  std::optional<std::int64_t> somaxconn;  // net.core.somaxconn
  std::optional<std::string> clock_source;
  std::optional<std::uint64_t> container_memory_limit = {};
  std::optional<std::uint64_t> physical_memory = {};
};
[[nodiscard]] SystemFacts read_system_facts();

struct SystemCheck {
  std::string_view name;
  std::string trouble;  // a sentence or more; empty: fine
};
[[nodiscard]] std::vector<SystemCheck> check_system(const SystemFacts& facts);

// The warnings for an operator when a server with these settings starts: a sentence or more each.
[[nodiscard]] std::vector<std::string> start_warnings(const SystemFacts& facts, const Settings& settings);
[[nodiscard]] std::vector<std::string> maxmemory_warnings(const SystemFacts& facts, const Settings& settings);

}  // namespace skein
