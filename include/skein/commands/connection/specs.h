// Commands that ask about a client's connection or change it.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList connection_commands();

}  // namespace skein
