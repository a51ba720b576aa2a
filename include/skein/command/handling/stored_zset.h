// Propagates a sorted set by value, for commands whose result a replica could not reproduce.
#pragma once

#include <span>
#include <string_view>

#include <skein/command/call.h>
#include <skein/keyspace/zset_entry.h>

namespace skein {

// Propagates DEL and ZADD commands that replace `key` with `members`, as one transaction.
void propagate_zset(Call& call, std::string_view key, std::span<const ScoredMember> members);

}  // namespace skein
