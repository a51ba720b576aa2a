// Making secrets and comparing them.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace skein {

// `count` hexadecimal characters that nobody can foretell. Nothing where the system has no source for them.
[[nodiscard]] std::optional<std::string> secret_hex(std::size_t count);

// Takes the same time wherever texts of one size differ, so that a secret cannot be found byte by byte.
[[nodiscard]] bool is_same_secret(std::string_view one, std::string_view other);

}  // namespace skein
