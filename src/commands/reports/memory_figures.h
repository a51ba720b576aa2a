// Where memory goes: what INFO and MEMORY STATS have in common.
#pragma once

#include <cstdint>

#include <skein/services/services.h>

namespace skein {

struct InfoSource;

// A ratio of figures of which the second may not be known.
[[nodiscard]] inline double ratio(std::uint64_t part, std::uint64_t whole) {
  return whole == 0 ? 0 : static_cast<double>(part) / static_cast<double>(whole);
}

[[nodiscard]] inline std::int64_t difference(std::uint64_t larger, std::uint64_t smaller) {
  return static_cast<std::int64_t>(larger) - static_cast<std::int64_t>(smaller);
}

// Of normal clients: replicas and the link to the primary are counted elsewhere.
[[nodiscard]] std::uint64_t clients_memory(const Services& services);
// Of the table that has a database's keys.
[[nodiscard]] std::uint64_t table_memory(const Database& db);
// Memory that holds no data: tables, clients, links, replication. No more than there is in use.
[[nodiscard]] std::uint64_t memory_beside_data(const InfoSource& from);

}  // namespace skein
