// SUBSCRIBE, PUBLISH and their relatives.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList pubsub_commands();

}  // namespace skein
