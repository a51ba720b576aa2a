// COMMAND: what commands there are.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList introspection_commands();

}  // namespace skein
