// Commands of places on the earth, kept in sorted sets.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList geo_commands();

}  // namespace skein
