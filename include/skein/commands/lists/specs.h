// Commands of lists.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList list_commands();

}  // namespace skein
