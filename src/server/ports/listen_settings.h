// Validates the combination of `bind`, `port`, `tls-port` and `unixsocket`.
#pragma once

#include <skein/base/result.h>

namespace skein {

struct Settings;

// Returns an error if `port` equals `tls-port` and `tls-share-port` is off.
[[nodiscard]] Result<void> check_distinct_ports(const Settings& settings);
// Returns an error if neither a TCP port nor a Unix socket is configured, if metrics-port is also a client or
// cluster bus port, or if `check_distinct_ports` fails.
[[nodiscard]] Result<void> check_listen_settings(const Settings& settings);

[[nodiscard]] bool binds_only_loopback(const Settings& settings);
// Returns whether this node listens only on loopback, although a seed has another IP address.
[[nodiscard]] bool is_bound_away_from_seeds(const Settings& settings);

}  // namespace skein
