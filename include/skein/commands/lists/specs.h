// The command table of the list commands, such as LPUSH and BLPOP.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList list_commands();

}  // namespace skein
