// Derives the missing ACL rule from another server's NOPERM error.
#pragma once

#include <string>
#include <string_view>

namespace skein {

// Returns the rule that would allow the denied command, such as "+config|rewrite", or an empty string for any
// other error. The name is validated because it is written to the log.
[[nodiscard]] inline std::string missing_acl_rule(std::string_view error) {
  constexpr std::string_view kBefore = "permissions to run the '";
  constexpr std::size_t kLongest = 64;
  const std::size_t at = error.find(kBefore);
  if (at == std::string_view::npos) return {};
  const std::string_view rest = error.substr(at + kBefore.size());
  const std::size_t end = rest.find_first_not_of("abcdefghijklmnopqrstuvwxyz|_-");
  return end <= kLongest && rest[end] == '\'' ? "+" + std::string(rest.substr(0, end)) : "";
}

}  // namespace skein
