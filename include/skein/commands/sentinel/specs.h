// The command table of the commands that are specific to Sentinel mode.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

// Returns the specs of SENTINEL and of the Sentinel versions of PUBLISH and ROLE.
[[nodiscard]] SpecList sentinel_commands();

}  // namespace skein
