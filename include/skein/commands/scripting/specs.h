// EVAL, FCALL and what belongs to them.
#pragma once

#include <skein/command/spec.h>

namespace skein {

[[nodiscard]] SpecList scripting_commands();

}  // namespace skein
