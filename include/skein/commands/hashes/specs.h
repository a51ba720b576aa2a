// The command table of the hash commands, such as HSET and HEXPIRE.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList hash_commands();

}  // namespace skein
