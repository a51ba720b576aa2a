// Parses the address that a tool takes on its command line: [user@]host:port, or a redis:// or rediss:// URL.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <skein/base/result.h>
#include <skein/base/server_address.h>

namespace skein {

struct ServerUrl {
  // With kNone, the address is no URL, and the configuration decides whether TLS is used.
  enum class Scheme : std::uint8_t { kNone, kRedis, kRediss };

  Scheme scheme = Scheme::kNone;
  ServerAddress address{};
  std::string user{};
  std::string password{};
  std::optional<int> database{};
};

// A URL has the form redis[s]://[user[:password]@]host[:port][/database], where the user and the password are
// percent-encoded. An error repeats no part of a URL, because any part may belong to a mistyped password.
[[nodiscard]] Result<ServerUrl> parse_server_url(std::string_view text);

}  // namespace skein
