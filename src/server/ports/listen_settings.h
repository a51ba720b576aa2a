// Validates the combination of `bind`, `port`, `tls-port` and `unixsocket`.
#pragma once

#include <skein/base/result.h>

namespace skein {

struct Settings;

// Refuses one port for both plain and TLS clients, unless `tls-share-port` asks for that.
[[nodiscard]] Result<void> check_distinct_ports(const Settings& settings);
// Runs `check_distinct_ports`, and also fails if neither a TCP port nor a Unix socket is configured.
[[nodiscard]] Result<void> check_listen_settings(const Settings& settings);

}  // namespace skein
