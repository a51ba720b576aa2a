// The checks of ClusterRunner::start() that are safe to run beside a running node.
#pragma once

#include <skein/base/result.h>

namespace skein {

struct Settings;

// Checks the bus port, the secrets and nodes.conf. Requires the working directory to be `dir`.
[[nodiscard]] Result<void> check_cluster_start(const Settings& settings);

}  // namespace skein
