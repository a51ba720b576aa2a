// Commands of HyperLogLogs.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList hyperloglog_commands();

}  // namespace skein
