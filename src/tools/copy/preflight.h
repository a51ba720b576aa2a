// The checks that a live copy makes before it writes to the target.
#pragma once

#include "source.h"
#include "target.h"

namespace skein::copy {

using Check = std::function<Result<void>()>;

// Runs before each rescan. Fails if the scan could destroy data: if both ends are the same, if the target has
// keys that are not from a copy, or if the source has lost its keys.
Result<void> check_ends(Context& context, Source& source, Target& target);

// Returns the checks of the plan, which must run in order: those of check_ends(), and the versions,
// databases, permissions and libraries. With --resume, one of them loads the marker.
[[nodiscard]] std::vector<Check> list_first_checks(Context& context, Source& source, Target& target);

// These functions describe a problem, or return an empty string.
// A primary of the target refuses writes at the moment.
[[nodiscard]] Result<std::string> find_write_refusal(Target& target);
// The fence would stop the applications whose keys stay behind, and the operator has not accepted that.
[[nodiscard]] std::string find_stopped_bystanders(const Context& context);
// The fence would not stop the source's scripts.
[[nodiscard]] std::string find_unfenced_scripts(Source& source);

}  // namespace skein::copy
