// Runs every check that comes before the first write, and collects the results in one plan.
#pragma once

#include "fence.h"
#include "plan.h"
#include "source.h"
#include "target.h"

namespace skein::copy {

// Changes nothing at either end. A check that fails becomes an obstacle in the plan, so this function fails
// only for a cause that may pass, such as a lost connection. It discards the names in `feed`, and must
// therefore be followed by a scan.
[[nodiscard]] Result<Plan> make_plan(Context& context, Source& source, Target& target, Fence& fence,
                                     ChangeFeed& feed);

}  // namespace skein::copy
