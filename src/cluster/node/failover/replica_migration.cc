#include <fmt/format.h>

#include "elections/roles.h"
#include "replica_migration.h"
#include "state/decisions.h"
#include "state/shard_records.h"

namespace skein::member {

void ReplicaMigration::follow_orphan(Now now) {
  const auto choice =
      orphans_.judge(topology_, settings_.allow_replica_migration, settings_.migration_barrier,
                     shared_.state == ClusterState::kOk, now.mono);
  if (choice.verdict != OrphanVerdict::kFollow) return;
  // The exchange of replicas refills this primary, once the replica that has left it is in sync elsewhere.
  if (settings_.replica_exchange && health(choice.orphan).exchange.has_lent) return;
  // With synchronous replication, do not migrate if this node is the shard's only in-sync replica or has been
  // chosen as its next primary.
  if (uses_.records.is_member() && (uses_.records.record()->members.size() <= 2 || uses_.records.leads()))
    return;
  uses_.decisions.decide(EventLevel::kWarning, "kFollowOrphan",
                         fmt::format("Migrating to orphaned master {}",
                                     topology_.node(choice.orphan).id.view()),
                         now);
  uses_.roles.become_replica_of(choice.orphan, Successor::kStranger, now.mono);
}

}  // namespace skein::member
