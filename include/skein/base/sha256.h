// SHA-256, which is used to hash ACL passwords.
#pragma once

#include <string>
#include <string_view>

namespace skein {

// Returns the hash as 64 lowercase hex digits.
[[nodiscard]] std::string sha256_hex(std::string_view text);

}  // namespace skein
