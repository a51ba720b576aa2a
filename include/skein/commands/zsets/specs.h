// The command table of the sorted set commands, such as ZADD and ZRANGE.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList zset_commands();

}  // namespace skein
