// CLUSTER, and what clients of a cluster say of themselves: READONLY, READWRITE, ASKING.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

[[nodiscard]] SpecList cluster_commands();

}  // namespace skein
