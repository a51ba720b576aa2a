#include "listen_settings.h"

#include <fmt/format.h>

#include <skein/config/settings.h>

namespace skein {

Result<void> check_distinct_ports(const Settings& settings) {
  if (settings.tls_port == 0 || settings.tls_port != settings.port || settings.tls_share_port) return {};
  return Error(fmt::format(
      "port and tls-port are both {}: say 'port 0' for TLS alone, or 'tls-share-port yes' for clients with and without it",
      settings.port));
}

Result<void> check_listen_settings(const Settings& settings) {
  const bool listens = settings.main_port() != 0 && !settings.bind.empty();
  if (!listens && settings.unixsocket.empty()) return Error("Configured to not listen anywhere, exiting.");
  return check_distinct_ports(settings);
}

}  // namespace skein
