// Commands of strings.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList string_commands();

}  // namespace skein
