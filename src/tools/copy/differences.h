// Finds what applications will see differently at the target. No difference blocks the copy.
#pragma once

#include "plan.h"
#include "source.h"
#include "target.h"

namespace skein::copy {

// Compares the eviction policy, keyspace events, users, reported version, commands and clocks. Uses the
// statuses of the last refresh. A refused command is listed as not checked.
Result<void> find_differences(const Context& context, Source& source, Target& target, Plan& plan);

}  // namespace skein::copy
