// How background snapshots have fared for memory, as INFO and DOCTOR report it.
#pragma once

#include <cstdint>

namespace skein {

// How the server kept the running or latest snapshot within the container's memory limit.
enum class SnapshotShortage : std::uint8_t {
  kNone,
  kCancelled,    // It was cancelled, and the next one may slow down writes.
  kSlowsWrites,  // It slows down writes to the pace of the disk or peer.
  kStalled,      // It was cancelled, because it made no progress while writes were paused.
};

// A snapshot that needed more than a tenth of the used memory.
struct LargeSnapshot {
  std::uint64_t peak_bytes = 0;
  std::uint64_t used_bytes = 0;
};

}  // namespace skein
