// The command table of the statistics commands, such as INFO, LATENCY, MEMORY and SLOWLOG.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList report_commands();

}  // namespace skein
