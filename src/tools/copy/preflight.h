// The checks that a live copy makes before it writes to the target.
#pragma once

#include "source.h"
#include "target.h"

namespace skein::copy {

// Runs before each scan. Fails if the scan could destroy data: if both ends are the same, if the target has
// keys that are not from a copy, or if the source has lost its keys. With --resume, it first loads the
// marker.
Result<void> check_ends(Context& context, Source& source, Target& target);

// Runs before the first scan. Checks the permissions, and warns of what will not work at the target.
Result<void> check_requirements(Context& context, Source& source, Target& target);

}  // namespace skein::copy
