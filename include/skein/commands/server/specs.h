// The server itself: its configuration, data on disk, and end.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList server_commands();
[[nodiscard]] SpecList persistence_commands();

}  // namespace skein
