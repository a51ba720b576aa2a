// Generates random secrets, and compares secrets in constant time.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace skein {

// Returns `count` cryptographically random hex digits, or nullopt if the random generator fails.
[[nodiscard]] std::optional<std::string> secret_hex(std::size_t count);

// Compares strings of equal length in constant time, so that timing does not reveal where they differ.
[[nodiscard]] bool is_same_secret(std::string_view one, std::string_view other);

}  // namespace skein
