// An adapter implements the callback interface of a lower layer by calling other components, including ones
// that are constructed after that layer. To break this cycle, an adapter is created without any references
// and is bound once all components exist. Constructors may store an adapter but must not call it.
#pragma once

#include <memory>

#include <skein/server/cluster/cluster_owner.h>
#include <skein/server/replication/replication_owner.h>
#include <skein/server/snapshots/snapshots.h>
#include <skein/services/process_actions.h>
#include <skein/services/slot_migration_actions.h>

#include "keyspace/memory_limit.h"

namespace skein {

struct Components;

template <typename Interface>
class Adapter : public Interface {
 public:
  void bind(Components& node) { node_ = &node; }

 protected:
  Components* node_ = nullptr;
};

[[nodiscard]] std::unique_ptr<Adapter<Turn>> make_node_turn();
[[nodiscard]] std::unique_ptr<Adapter<Snapshots::Owner>> make_snapshot_owner();
[[nodiscard]] std::unique_ptr<Adapter<ReplicationOwner>> make_replication_owner();
[[nodiscard]] std::unique_ptr<Adapter<MemoryLimit::Owner>> make_memory_owner();
[[nodiscard]] std::unique_ptr<Adapter<ClusterOwner>> make_cluster_owner();
[[nodiscard]] std::unique_ptr<Adapter<ProcessActions>> make_node_actions();
[[nodiscard]] std::unique_ptr<Adapter<SlotMigrationActions>> make_resharding_actions();

}  // namespace skein
