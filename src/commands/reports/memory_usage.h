// Memory usage calculations shared by INFO and MEMORY STATS.
#pragma once

#include <cstdint>

#include <skein/services/services.h>

namespace skein {

struct InfoSource;

[[nodiscard]] inline double ratio(std::uint64_t part, std::uint64_t whole) {
  return whole == 0 ? 0 : static_cast<double>(part) / static_cast<double>(whole);
}

[[nodiscard]] inline std::int64_t difference(std::uint64_t larger, std::uint64_t smaller) {
  return static_cast<std::int64_t>(larger) - static_cast<std::int64_t>(smaller);
}

// Returns the memory used by clients, excluding replicas and the connection to the primary.
[[nodiscard]] std::uint64_t clients_memory(const Services& services);
// Returns the memory used by the buckets of a database's main hash table.
[[nodiscard]] std::uint64_t table_memory(const Database& db);
// Returns the memory overhead: startup memory, clients, cluster links, replication buffers, scripts and hash
// table buckets. The result is capped at used_memory.
[[nodiscard]] std::uint64_t memory_overhead(const InfoSource& from);

}  // namespace skein
