// Formats timestamps for CLUSTER DOCTOR.
#pragma once

#include <string>

#include <skein/base/time.h>

namespace skein {

// Formats `time` in UTC, for example "2026-11-20 18:00:33.123".
[[nodiscard]] std::string format_utc(UnixMillis time);

}  // namespace skein
