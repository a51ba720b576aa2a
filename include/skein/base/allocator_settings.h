// Reads and writes jemalloc's mallctl settings and statistics by name, for DEBUG MALLCTL.
//
// An error is the strerror() text of mallctl's result. In sanitizer builds, which do not use jemalloc, every
// name is unknown.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <skein/base/result.h>

namespace skein {

// Reads an integer or boolean setting, and then sets it to `value` if that is given. Returns the previous
// value, or nullopt if the setting is write-only.
[[nodiscard]] Result<std::optional<std::int64_t>> allocator_number(const std::string& name,
                                                                   std::optional<std::int64_t> value);

// Reads a string setting, and then sets it to `value` if that is given. Returns the previous value.
[[nodiscard]] Result<std::string> allocator_text(const std::string& name,
                                                 const std::optional<std::string>& value);

// Runs a mallctl action that takes no value, such as thread.tcache.flush.
[[nodiscard]] Result<void> run_allocator_action(const std::string& name);

}  // namespace skein
