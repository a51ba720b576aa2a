// The rule that a user of ours lacks at another server, by that server's error.
#pragma once

#include <string>
#include <string_view>

namespace skein {

// "+config|rewrite" for a NOPERM that names this command; empty for every other error. The name goes into
// logs, so it is taken only if it looks like one.
[[nodiscard]] inline std::string missing_right(std::string_view error) {
  constexpr std::string_view kBefore = "permissions to run the '";
  constexpr std::size_t kLongest = 64;
  const std::size_t at = error.find(kBefore);
  if (at == std::string_view::npos) return {};
  const std::string_view rest = error.substr(at + kBefore.size());
  const std::size_t end = rest.find_first_not_of("abcdefghijklmnopqrstuvwxyz|_-");
  return end <= kLongest && rest[end] == '\'' ? "+" + std::string(rest.substr(0, end)) : "";
}

}  // namespace skein
