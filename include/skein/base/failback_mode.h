// The values of `cluster-failback`, which controls when a replica is promoted to balance primaries across
// hosts.
#pragma once

#include <cstdint>

namespace skein {

// The enum's numeric values are sent on the cluster bus, so they must not change.
enum class FailbackMode : std::uint8_t { kNo = 0, kRestart = 1, kYes = 2 };

}  // namespace skein
