// The command table of the HyperLogLog commands, such as PFADD and PFCOUNT.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList hyperloglog_commands();

}  // namespace skein
