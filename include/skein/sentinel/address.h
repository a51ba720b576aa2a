// The address of a server or another Sentinel, both as configured and as resolved.
#pragma once

#include <cstdint>
#include <string>

#include <skein/base/text.h>

namespace skein::sentinel {

struct Address {
  std::string host;  // A hostname or an IP address.
  std::string ip;    // Empty until the hostname is resolved.
  int port = 0;      // 0 if the port is unknown.

  // Returns whether the ports match, and either the resolved IPs or the hostnames match.
  [[nodiscard]] bool is_same_endpoint(const Address& other) const {
    return port == other.port && ((!ip.empty() && ip == other.ip) || equals_ignore_case(host, other.host));
  }
};

}  // namespace skein::sentinel
