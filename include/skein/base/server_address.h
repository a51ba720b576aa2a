// Another server as an operator names it: `host:port`, `[::1]:port`, and `@bus-port` behind either.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <skein/base/result.h>

namespace skein {

// The bus listens this far above the port of clients where nothing else is said.
inline constexpr int kBusPortAbove = 10000;
// A plan names each seed, and goes in one packet.
inline constexpr std::size_t kMostSeeds = 256;

struct ServerAddress {
  std::string host;  // an IP address or a name
  std::uint16_t port = 0;
  std::uint16_t bus_port = 0;  // 0: the port is too high to have one above it
  friend auto operator<=>(const ServerAddress&, const ServerAddress&) = default;

  // The shortest text that is read as this address.
  [[nodiscard]] std::string text() const;
};

[[nodiscard]] Result<ServerAddress> parse_server_address(std::string_view text);
// The same for a node of a cluster, which must have a bus port.
[[nodiscard]] Result<ServerAddress> parse_seed(std::string_view text);

}  // namespace skein
