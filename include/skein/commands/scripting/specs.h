// The command table of the scripting commands, such as EVAL, FCALL, SCRIPT and FUNCTION.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList scripting_commands();

}  // namespace skein
