// Commands of hashes.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList hash_commands();

}  // namespace skein
