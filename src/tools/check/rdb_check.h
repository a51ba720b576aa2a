// Implements skein-check-rdb: reads an RDB file and prints a summary, or the error and its offset.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace skein {

// Returns the offset at which the RDB data ends, or nullopt if it is invalid. `shown` is the file name to
// print. `may_go_on` allows trailing data, as after an AOF's RDB preamble.
[[nodiscard]] std::optional<std::uint64_t> check_rdb_file(const std::string& path, const std::string& shown,
                                                          bool may_go_on);

}  // namespace skein
