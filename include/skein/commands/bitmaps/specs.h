// The command table of the bitmap commands, such as SETBIT and BITFIELD.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList bitmap_commands();

}  // namespace skein
