// The last stage of a restore or a live copy, which gets the keys onto the disks of all nodes that have
// persistence.
#pragma once

#include <deque>
#include <functional>

#include "shard_writer.h"

namespace skein {

// Waits for an fsync on each node with an AOF, and for a BGSAVE on each other node with save points. Fails if
// a primary cannot write its file. A missing permission or a replica's failure only causes a warning. If
// `wait` is given, it is called instead of sleeping, and can end the function with an error.
Result<void> save_target(const Login& login, std::deque<ShardWriter>& shards,
                         const std::function<Result<void>(milliseconds)>& wait = {});

}  // namespace skein
