// The command table of the Pub/Sub commands, such as SUBSCRIBE and PUBLISH.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList pubsub_commands();

}  // namespace skein
