// Keys of slots that the cluster does not give this primary: a slot that nobody owns becomes its own, one
// that another primary owns is taken for the rest of a migration that was under way, as redis does.
#pragma once

#include <skein/base/result.h>
#include <skein/base/time.h>

namespace skein {

class ClusterRunner;
class Keyspace;
class Log;

// An error where a database other than 0 has keys.
[[nodiscard]] Result<void> claim_held_slots(ClusterRunner& cluster, const Keyspace& keyspace, Now now,
                                            Log& log);

}  // namespace skein
