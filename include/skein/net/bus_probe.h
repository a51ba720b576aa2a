// One question on somebody else's bus, and where this node can be reached: what a node
// finds out before it serves.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <asio/any_io_executor.hpp>

#include <skein/base/time.h>
#include <skein/net/bus_link.h>

namespace skein {

struct BusQuestion {
  std::string host;  // an IP address, or a name that is looked up
  std::uint16_t port = 0;
  std::string packet;
  milliseconds timeout{1000};
};

// Sends the packet as a bus with these settings would, and waits for one in return; blocks. Nothing when none
// comes in time.
[[nodiscard]] std::optional<std::string> ask_bus(const asio::any_io_executor& executor,
                                                 const BusSettings& settings, const BusQuestion& question);

// The addresses of this machine that listening on `bind` means: those named, or those of
// all interfaces for "*" and "::*".
[[nodiscard]] std::vector<std::string> listening_ips(const std::vector<std::string>& bind);

}  // namespace skein
