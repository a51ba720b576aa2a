// The command table of the set commands, such as SADD and SINTER.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList set_commands();

}  // namespace skein
