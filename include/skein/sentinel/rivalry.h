// A replica that a person has made a primary while its own was down, and what that one has when it is back.
//
// Sentinels make a replica that says it is a primary a replica again: it may be what a failed failover left,
// a former primary that returns, or one that was started without its `replicaof`. After a promotion by hand
// that would throw away what clients have written since. docs/internals/sentinel.md has the cases.
#pragma once

#include <memory>

#include <skein/sentinel/rival_state.h>

namespace skein::sentinel {

struct Instance;
struct Shard;

[[nodiscard]] Rivalry judge_rivalry(const Instance& replica);
// The server copies from a replica that was promoted by hand.
[[nodiscard]] bool follows_rival(const Instance& replica);
// The replica that a person made the primary. Null: nobody, or there is something left to decide.
[[nodiscard]] std::shared_ptr<Instance> find_heir_by_hand(const Shard& shard);

}  // namespace skein::sentinel
