// The command table entry for DEBUG, which inspects server internals and injects faults for tests.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList debug_commands();

}  // namespace skein
