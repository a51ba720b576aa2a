// Moments as people read them.
#pragma once

#include <string>

#include <skein/base/time.h>

namespace skein {

// "2026-11-20 18:00:33.123", UTC.
[[nodiscard]] std::string format_utc(UnixMillis time);

}  // namespace skein
