#include "listen_settings.h"

#include <fmt/format.h>

#include <skein/config/settings.h>

namespace skein {

Result<void> check_distinct_ports(const Settings& settings) {
  if (settings.tls_port == 0 || settings.tls_port != settings.port || settings.tls_share_port) return {};
  return Error(fmt::format(
      "port and tls-port are both {}: set 'port 0' to accept only TLS, or 'tls-share-port yes' to accept TLS and plain clients on one port",
      settings.port));
}

Result<void> check_listen_settings(const Settings& settings) {
  const bool listens = settings.main_port() != 0 && !settings.bind.empty();
  if (!listens && settings.unixsocket.empty()) return Error("Configured to not listen anywhere, exiting.");
  return check_distinct_ports(settings);
}

}  // namespace skein
