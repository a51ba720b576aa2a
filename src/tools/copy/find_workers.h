// Asks the source for the signs of job workers that worker_signs.h judges.
#pragma once

#include "source.h"
#include "worker_signs.h"

namespace skein::copy {

// Returns nullopt if a primary refuses CLIENT LIST.
[[nodiscard]] Result<std::optional<std::vector<ClientConnection>>> list_connections(Source& source);

// Updates the context's `workers` from the statuses of the last refresh. With `looks_closely`, it also reads
// the connections and heartbeats, which takes long if the source has many clients.
Result<void> observe_workers(Context& context, Source& source, bool looks_closely, MonoTime now);

}  // namespace skein::copy
