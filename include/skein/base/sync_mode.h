// The values of `sync-replication`.
#pragma once

#include <cstdint>

namespace skein {

// With kAuto, a cluster's shard is synchronous when its nodes allow that, and prefers a possible loss of
// writes to an unlimited wait after several faults. Outside a cluster it means kNo.
enum class SyncMode : std::uint8_t { kNo, kYes, kAuto };

}  // namespace skein
