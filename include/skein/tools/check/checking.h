// Offline checks of RDB and AOF files written by Redis or Skein. They run when the program's name contains
// "-check-rdb" or "-check-aof". The output and prompts that scripts depend on match redis-check-rdb and
// redis-check-aof.
#pragma once

#include <optional>
#include <span>
#include <string>

namespace skein {

// Runs the check that the program name (`words[0]`) selects and returns its exit code. Returns nullopt if the
// name selects no check.
[[nodiscard]] std::optional<int> run_check(std::span<const std::string> words);

}  // namespace skein
