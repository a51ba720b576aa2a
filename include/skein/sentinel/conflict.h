// Detects a replica that an operator promoted while its primary was down, and compares the data of both
// servers when the primary returns.
//
// Sentinels normally demote a replica that reports the primary role, because such a server is usually left
// over from a failed failover, is a returning former primary, or was started without `replicaof`. Demoting a
// manually promoted replica, however, would discard the writes that it has accepted since its promotion.
// src/sentinel/README.md lists the cases.
#pragma once

#include <memory>

#include <skein/sentinel/conflict_state.h>

namespace skein::sentinel {

struct Instance;
struct Shard;

[[nodiscard]] Conflict check_conflict(const Instance& replica);
// Returns whether `replica` replicates from a manually promoted replica.
[[nodiscard]] bool follows_promoted(const Instance& replica);
// Returns the manually promoted replica that should become the primary. Returns null if there is none, or if
// its data has diverged and the failover is not forced.
[[nodiscard]] std::shared_ptr<Instance> find_manual_primary(const Shard& shard);

}  // namespace skein::sentinel
