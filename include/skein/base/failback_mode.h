// When a replica takes the primary role to even out the primaries across hosts: cluster-failback.
#pragma once

#include <cstdint>

namespace skein {

// The numbers are sent on the cluster bus.
enum class FailbackMode : std::uint8_t { kNo = 0, kRestart = 1, kYes = 2 };

}  // namespace skein
