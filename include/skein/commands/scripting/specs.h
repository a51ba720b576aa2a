// EVAL, FCALL and what belongs to them.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList scripting_commands();

}  // namespace skein
