// Who follows whom, what replicas say to their primary, and WAIT.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList replicaof_commands();
[[nodiscard]] SpecList replication_stream_commands();
[[nodiscard]] SpecList role_commands();

}  // namespace skein
