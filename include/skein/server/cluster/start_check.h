// The startup checks of ClusterRunner::start() that change nothing, and so can be made while the node is
// already running.
#pragma once

#include <skein/base/result.h>

namespace skein {

struct Settings;

// Checks the bus port, the secrets and nodes.conf. Requires the working directory to be `dir`.
[[nodiscard]] Result<void> check_cluster_start(const Settings& settings);

}  // namespace skein
