// After a stall of this process, other nodes look silent only because their packets have not been read yet.
// Timers that judge other nodes therefore leave stalls out. Leases must keep the real clock.
#pragma once

#include <algorithm>
#include <utility>

#include <skein/base/time.h>

namespace skein {

// Advances `last_run` to `now`, and returns by how much the gap exceeded `tolerance`.
[[nodiscard]] inline nanoseconds take_own_stall(MonoTime& last_run, MonoTime now, nanoseconds tolerance) {
  return std::max<nanoseconds>(now - std::exchange(last_run, now) - tolerance, nanoseconds{0});
}

}  // namespace skein
