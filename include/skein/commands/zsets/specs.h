// Commands of sorted sets.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList zset_commands();

}  // namespace skein
