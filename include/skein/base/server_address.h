// Parses and formats server addresses: `host:port` or `[::1]:port`, optionally followed by `@bus-port`.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <skein/base/result.h>

namespace skein {

// The default cluster bus port is the client port plus this offset.
inline constexpr int kBusPortAbove = 10000;
// The maximum number of seed nodes. The cluster formation plan lists them all, and must fit in one bus
// packet.
inline constexpr std::size_t kMostSeeds = 256;

struct ServerAddress {
  std::string host;  // An IP address or a host name.
  std::uint16_t port = 0;
  std::uint16_t bus_port = 0;  // This is 0 if no bus port was given and the default would exceed 65535.
  friend auto operator<=>(const ServerAddress&, const ServerAddress&) = default;

  // Formats the address, omitting the bus port if it is the default.
  [[nodiscard]] std::string text() const;
};

[[nodiscard]] Result<ServerAddress> parse_server_address(std::string_view text);
// Like parse_server_address, but fails if the address has no valid cluster bus port.
[[nodiscard]] Result<ServerAddress> parse_seed(std::string_view text);

// Returns an address for an error message. The text before its last `@` may be a password and is left out,
// unless that `@` introduces a bus port.
[[nodiscard]] std::string without_credentials(std::string_view address);

}  // namespace skein
