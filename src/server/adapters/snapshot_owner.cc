// Connects the callbacks of the RDB snapshot code to the other components.
#include <skein/base/clock.h>
#include <skein/base/memory.h>
#include <skein/cluster/topology/saved_slots.h>

#include "components.h"

namespace skein {

namespace {

class SnapshotAdapter final : public Adapter<Snapshots::Owner> {
 public:
  [[nodiscard]] RdbFacts snapshot_facts() const override {
    RdbFacts facts;
    facts.created = read_wall_clock();
    facts.used_memory = allocated_bytes();
    facts.functions = node_->keyspace.libraries().texts();
    node_->replication.describe_snapshot(facts);
    if (node_->role.is_in_cluster()) {
      const auto& cluster = node_->role.cluster().node();
      facts.slot_migration = encode(cluster.migrator().marks());
      facts.recovery_points = cluster.recovery.recovery_points().text();
      // The data of a disconnected replica or a recovering primary can be older than its view of the slots.
      if (cluster.topology().self().is_replica() ? node_->replication.is_link_up()
                                                 : cluster.views.recovery_state() == "none")
        facts.saved_slots = SavedSlots::encode(cluster.topology(), facts.created);
    }
    return facts;
  }

  void on_save_status_changed() override {
    node_->gates.set(GateCause::kSnapshotsFail, node_->snapshots.refuses_writes());
  }

  void on_sync_file_written() override { node_->sync_file.watch(node_->keyspace.context().unsaved.count()); }

  [[nodiscard]] ShardPeers shard_peers() const override { return node_->replication.shard_peers(); }

  void close_later(Descriptor file) override {
    if (file.is_open()) node_->jobs.submit([descriptor = file.release()] { ::close(descriptor); });
  }

  [[nodiscard]] MonoTime last_turn() const override { return node_->facts.now.mono; }

  void pause_writes(bool on) override {
    node_->gatekeeper.pause_writes(GateCause::kSnapshotMemory, on);
    if (!on) node_->replication.resume_primary_stream();
  }

  void free_later(std::vector<DetachedTables> tables) override {
    node_->lazy_free.free_tables(std::move(tables));
    if (!node_->keyspace.context().owed.discarded.empty()) node_->lazy_free.free_discarded();
  }
};

}  // namespace

std::unique_ptr<Adapter<Snapshots::Owner>> make_snapshot_owner() {
  return std::make_unique<SnapshotAdapter>();
}

}  // namespace skein
