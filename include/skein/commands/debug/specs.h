// DEBUG: looking into a server, and putting it into odd states.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList debug_commands();

}  // namespace skein
