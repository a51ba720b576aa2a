// Parses the head of an HTTP request, with Boost.Beast.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace skein {

struct HttpRequest {
  enum class Status : std::uint8_t { kIncomplete, kComplete, kTooLarge, kMalformed };
  struct Credentials {
    std::string user;
    std::string password;
  };
  static constexpr std::size_t kMaxBytes = 16384;

  // The other fields are set only if the request is complete.
  Status status = Status::kIncomplete;
  std::string method;
  std::string path;  // The request path, without the query string.
  std::string host;  // The requested host without its port or IPv6 brackets, or empty if none is named.
  bool has_body = false;
  std::optional<Credentials> credentials;  // From Basic authentication.
};

// Parses the request line and headers. `bytes` must contain everything received on the connection so far.
[[nodiscard]] HttpRequest parse_http_request(std::string_view bytes);

}  // namespace skein
