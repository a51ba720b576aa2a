// Commands of sets.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList set_commands();

}  // namespace skein
