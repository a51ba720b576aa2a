#include "snapshot_owner.h"

#include <skein/base/clock.h>
#include <skein/base/memory.h>
#include <skein/keyspace/keyspace.h>
#include <skein/server/replication/replication.h>

#include "front.h"
#include "node/gatekeeper.h"
#include "node/process_tuning.h"

namespace skein {

RdbFacts SnapshotOwner::snapshot_facts() const {
  RdbFacts facts;
  facts.created = read_wall_clock();
  facts.used_memory = allocated_bytes();
  facts.functions = parts_.keyspace.libraries().texts();
  facts.replication = parts_.replication.facts_for_snapshot();
  return facts;
}

void SnapshotOwner::on_save_status_changed() { parts_.gatekeeper.refresh(); }

void SnapshotOwner::on_forked(pid_t child, microseconds took) {
  parts_.front.stats.events.add("fork", took, parts_.front.facts.now.wall);
  parts_.tuning.tune_child(child, parts_.snapshots.persistence_facts().rewriting);
}

}  // namespace skein
