// The figures of a server: INFO, LATENCY, MEMORY, SLOWLOG.
#pragma once

#include <skein/command/spec.h>

namespace skein {

[[nodiscard]] SpecList report_commands();

}  // namespace skein
