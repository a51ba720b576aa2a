// Commands of strings as bits.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList bitmap_commands();

}  // namespace skein
