#include "memory_owner.h"

#include <skein/config/config.h>
#include <skein/scripting/scripts.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/replication/replication.h>
#include <skein/server/snapshots/loading.h>

#include "front.h"
#include "node/gatekeeper.h"
#include "node/lazy_free.h"
#include "node/role.h"

namespace skein {

// Where this is not so nothing is refused for lack of memory either: a replica has to take what its
// primary sends, and while writers wait nothing may change.
bool MemoryOwner::may_evict() const {
  constexpr std::uint32_t kWritersWait = gate::kPauseAll | gate::kPauseWrite | gate::kLease | gate::kBusy;
  if (parts_.loading.is_loading() || parts_.front.gates.shuts(kWritersWait)) return false;
  return !parts_.role.is_replica() || !parts_.config->replica_ignore_maxmemory;
}

// A client, replica or cluster node that does not read must not cost anybody a key, nor what a stranger has
// sent by the cluster bus, nor what clients have sent and nobody has executed, nor what scripts hold.
std::size_t MemoryOwner::uncounted() const {
  const std::size_t bus = parts_.role.is_in_cluster() ? parts_.role.cluster().buffered() : 0;
  return parts_.front.turns.unsent() + parts_.front.turns.unexecuted() +
         parts_.replication.memory_beyond_backlog() + bus + parts_.scripts.engines_memory() +
         parts_.front.tls.figures().memory;
}

bool MemoryOwner::frees_pending() const { return parts_.lazy_free.frees_tables(); }

std::size_t MemoryOwner::being_freed() const { return parts_.lazy_free.bytes_pending(); }

void MemoryOwner::on_evicted() {
  parts_.replication.tell_owed_removals();
  parts_.front.turns.count_pushes();
}

void MemoryOwner::on_slice(microseconds took) {
  parts_.front.stats.events.add("eviction-cycle", took, parts_.front.facts.now.wall);
}

void MemoryOwner::on_refusal_changed() { parts_.gatekeeper.refresh(); }

}  // namespace skein
