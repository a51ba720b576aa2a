// Handles keys that a primary has in slots that it does not own. As in Redis, the node claims an unassigned
// slot, and marks another primary's slot as importing because it assumes an interrupted migration.
#pragma once

#include <skein/base/result.h>
#include <skein/base/time.h>

namespace skein {

class ClusterRunner;
class Keyspace;
class Log;

// Claims, or marks as importing, each slot in which this primary has keys without owning the slot. Returns an
// error if a database other than 0 has keys.
[[nodiscard]] Result<void> claim_slots_with_keys(ClusterRunner& cluster, const Keyspace& keyspace, Now now,
                                                 Log& log);

}  // namespace skein
