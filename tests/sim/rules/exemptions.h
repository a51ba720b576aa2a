// Every case in which a check accepts what it would otherwise report. Each one is a documented
// exception to a guarantee, and tests/sim/README.md gives its exact condition. A random test fails if one
// applies more often than its limit allows (exemption_limits.h).
#pragma once

#include <string_view>

namespace skein::sim {

struct Exemption {
  // Percentages that hold for every random test.
  struct Limit {
    double seeds = 0;     // Of the seeds, those in which the exemption applies at all.
    double writes = 100;  // Of an average seed's acknowledged writes, those to which it applies.
  };

  std::string_view name;
  Limit limit;

  // The default value means that no exemption applies.
  [[nodiscard]] bool empty() const { return name.empty(); }
  friend bool operator==(const Exemption& a, const Exemption& b) { return a.name == b.name; }
  friend auto operator<=>(const Exemption& a, const Exemption& b) { return a.name <=> b.name; }
};

}  // namespace skein::sim

namespace skein::sim::exemption {

// Reasons why an acknowledged write may be lost.
inline constexpr Exemption kNotReplicated{"lost: not replicated before a failover",
                                          {.seeds = 45, .writes = 1}};
inline constexpr Exemption kOnlyCopy{"lost: a restart dropped the only copy", {.seeds = 96, .writes = 7}};
inline constexpr Exemption kReplicaSilent{"lost: the replica did not answer after a restart", {.seeds = 20}};
inline constexpr Exemption kInterruptedMigration{"lost: interrupted slot migration", {.seeds = 4}};

// The same for synchronous replication.
inline constexpr Exemption kSyncOff{"lost: sync-replication was off or pending", {.seeds = 6}};
inline constexpr Exemption kSyncAllMembersLost{"lost: no member of the in-sync set kept its data",
                                               {.seeds = 35, .writes = 8}};
inline constexpr Exemption kTwoCopyWindow{"lost: the two-copy window", {.seeds = 2}};
inline constexpr Exemption kSyncRecoveryTimeout{"lost: sync-recovery-timeout has passed", {.seeds = 4}};
inline constexpr Exemption kSyncTakeover{"lost: TAKEOVER overrode the in-sync set", {.seeds = 2}};
inline constexpr Exemption kSyncResharding{"lost: key-by-key resharding under faults", {.seeds = 2}};
// These apply only with `sync-replication auto`.
inline constexpr Exemption kSyncEnded{"lost: the only member had failed (rule A3)",
                                      {.seeds = 5, .writes = 0.5}};
inline constexpr Exemption kSyncLongWait{"lost: the wait for a member had ended (rule A4)", {.seeds = 1}};

// Reasons why a read may miss a write that is not lost.
inline constexpr Exemption kStaleWhileOff{"stale: sync-replication was off or pending", {.seeds = 1}};
inline constexpr Exemption kStaleAfterTakeover{"stale: two primaries after TAKEOVER", {.seeds = 1}};
inline constexpr Exemption kStaleAfterEnd{"stale: the series had ended (rule A3)", {.seeds = 1}};
inline constexpr Exemption kStaleInResharding{"stale: key-by-key resharding under faults", {.seeds = 5}};

// Reasons why a primary may acknowledge a write after a newer promotion for the slot.
inline constexpr Exemption kMigration{"second writer: other end of a migration",
                                      {.seeds = 98, .writes = 1.5}};
inline constexpr Exemption kUnsavedPromotion{"second writer: promotion not saved", {.seeds = 1}};

// Reasons why a recovery may continue from a lower version than another node has.
inline constexpr Exemption kAbsentFromRecovery{"older version: the other node was absent", {.seeds = 15}};
inline constexpr Exemption kOnlyUncommitted{"older version: lacks only uncommitted writes", {.seeds = 1}};

inline constexpr Exemption kKeysWithoutSlots{"stray keys: TAKEOVER of no slots", {.seeds = 1}};
inline constexpr Exemption kEpochCollision{"shared epoch: left to the collision rule", {.seeds = 3}};

// Reasons why a shard may be down while faults remain. The first two stop Redis as well.
inline constexpr Exemption kDownLikeRedis{"down: no loaded primary and no eligible replica", {.seeds = 42}};
inline constexpr Exemption kDownWithoutMajority{"down: no quorum of primaries", {.seeds = 22}};
inline constexpr Exemption kDownWithoutQuorum{"down: no quorum of acceptors", {.seeds = 1}};
inline constexpr Exemption kDownWithoutNodes{"down: more lost than cluster-quorum nodes survives",
                                             {.seeds = 30}};
inline constexpr Exemption kDownWithoutMember{"down: outdated replica", {.seeds = 2}};
inline constexpr Exemption kDownWithoutMembers{"down: all of several members are lost", {.seeds = 1}};
inline constexpr Exemption kDownWithoutProof{"down: unproven files", {.seeds = 15}};
inline constexpr Exemption kDownForLateRecord{"down: a late record repeats the wait", {.seeds = 3}};
inline constexpr Exemption kDownWhileLoading{"down: loading", {.seeds = 6}};

}  // namespace skein::sim::exemption
