// Commands of keys whatever they hold.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList key_commands();

}  // namespace skein
