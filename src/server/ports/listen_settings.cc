#include "listen_settings.h"

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/host_text.h>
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
  const int bus_port = settings.cluster_port != 0 ? settings.cluster_port : settings.main_port() + 10000;
  if (settings.is_on_bus() && settings.metrics_port == bus_port)
    return Error(fmt::format("metrics-port {} is also the cluster bus port. Choose another one", bus_port));
  if (settings.metrics_port != 0 &&
      (settings.metrics_port == settings.port || settings.metrics_port == settings.tls_port))
    return Error(
        fmt::format("metrics-port {} is also a port for clients. Choose another one", settings.metrics_port));
  return check_distinct_ports(settings);
}

bool binds_only_loopback(const Settings& settings) {
  return std::ranges::all_of(settings.bind, [](std::string_view address) {
    if (address.starts_with('-')) address.remove_prefix(1);
    return is_loopback_ip(address) || address == "localhost";
  });
}

bool is_bound_away_from_seeds(const Settings& settings) {
  return binds_only_loopback(settings) &&
         std::ranges::any_of(settings.cluster_seeds, [](const ServerAddress& seed) {
           return is_ip_address(seed.host) && !is_loopback_ip(seed.host);
         });
}

}  // namespace skein
