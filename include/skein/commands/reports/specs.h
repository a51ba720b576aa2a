// The figures of a server: INFO, LATENCY, MEMORY, SLOWLOG.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList report_commands();

}  // namespace skein
