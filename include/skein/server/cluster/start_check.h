// The read-only startup checks of ClusterRunner::start(). They are safe to run while another process is using
// the same configuration.
#pragma once

#include <skein/base/result.h>

namespace skein {

struct Settings;

// Checks the cluster bus port, the bus secrets and nodes.conf. The caller must first change the working
// directory to the configured `dir`.
[[nodiscard]] Result<void> check_cluster_start(const Settings& settings);

}  // namespace skein
