// MULTI, EXEC and what belongs to them.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList transaction_commands();

}  // namespace skein
