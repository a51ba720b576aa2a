#include <algorithm>

#include <fmt/format.h>

#include <skein/cluster/topology/placement_rule.h>

#include "elections/roles.h"
#include "replica_migration.h"
#include "state/decisions.h"
#include "state/shard_records.h"

namespace skein::member {

void ReplicaMigration::follow_orphan(Now now) {
  // An asynchronous shard ignores min-replicas-to-write here, because its Redis nodes do.
  const std::size_t needed = uses_.records.is_synchronous() ? settings_.min_replicas_for_writes() : 0;
  const int barrier = std::max(settings_.migration_barrier, static_cast<int>(needed));
  const auto choice = orphans_.judge(topology_, settings_.allow_replica_migration, barrier,
                                     shared_.state == ClusterState::kOk, now.mono);
  if (choice.verdict != OrphanVerdict::kFollow) return;
  // The exchange of replicas refills this primary, once the replica that has left it is in sync elsewhere.
  if (settings_.replica_exchange && announced(choice.orphan).exchange.has_lent) return;
  // A member of the in-sync set stays if too few others are in sync, or if it has been chosen as the next
  // primary.
  if (uses_.records.is_member() &&
      (!placement::has_surplus(uses_.records.record()->members.size() - 1, needed) || uses_.records.leads()))
    return;
  uses_.decisions.decide(EventLevel::kWarning, "kFollowOrphan",
                         fmt::format("Migrating to orphaned master {}",
                                     topology_.node(choice.orphan).id.view()),
                         now);
  uses_.roles.become_replica_of(choice.orphan, Successor::kStranger, now.mono);
}

}  // namespace skein::member
