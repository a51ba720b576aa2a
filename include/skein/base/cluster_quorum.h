// The values of `cluster-quorum`, which selects the nodes that decide on a failover.
#pragma once

#include <cstdint>

namespace skein {

enum class ClusterQuorum : std::uint8_t { kPrimaries, kNodes };

}  // namespace skein
