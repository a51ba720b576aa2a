// Commands of a Sentinel: those of its own, and with them the others that it takes.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

// SENTINEL, and what PUBLISH and ROLE are there.
[[nodiscard]] SpecList sentinel_commands();

}  // namespace skein
