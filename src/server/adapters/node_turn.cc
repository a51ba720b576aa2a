// Lists the work at the start and at the end of each event loop iteration that executes commands.
#include <asio/post.hpp>

#include <skein/base/clock.h>

#include "components.h"

namespace skein {

namespace {

class NodeTurn final : public Adapter<Turn> {
 public:
  // Caches the current time for this event loop iteration, and rechecks the write lease and maxmemory. If a
  // command changes the node's state, such as its role, other clients are affected from the next iteration
  // on, unless the command applies the change itself.
  void begin() override {
    node_->facts.now = read_clocks();
    // The expiry clock is frozen during a script, so that a key cannot expire while the script uses it.
    if (!is_held()) node_->keyspace.context().now = node_->facts.now.wall;
    node_->keyspace.context().caller = 0;
    node_->lease.update_gate(node_->facts.now.mono);
    node_->read_lease.on_turn(node_->facts.now.mono);
    begin_batch();
  }

  void begin_batch() override {
    node_->snapshots.guard_memory();
    node_->memory_limit.hold();
  }

  void end() override {
    if (node_->role.is_on_bus()) node_->role.cluster().on_end_of_turn();
    node_->replication.on_end_of_turn();
    node_->append_only.on_end_of_turn();
    node_->sync_file.update();
    if (node_->sync_commit.is_on()) node_->sync_commit.on_end_of_turn();
    if (node_->tracking.has_broadcasts()) [[unlikely]]
      node_->tracking.send_broadcasts();
    // If the cluster state machine is waiting for a replication offset, as in a manual failover, pass it the
    // current offset now instead of on the next cluster tick.
    if (node_->role.is_on_bus() && node_->role.cluster().node().wants_data())
      node_->role.cluster().tell_data();
    if (node_->slot_migrations.is_busy()) [[unlikely]]
      node_->slot_migrations.advance();
    node_->wait_clock.follow();
    // Serve the blocked clients whose keys have been changed by the replication stream or by expiry.
    if (!is_held() && node_->waiting.keys().has_ready()) [[unlikely]]
      asio::post(node_->loop, [this] { node_->turns.serve_waiting(); });
    if (!node_->keyspace.context().owed.discarded.empty()) [[unlikely]]
      node_->lazy_free.free_discarded();
  }

  [[nodiscard]] bool may_acknowledge() const override { return node_->lease.may_acknowledge(); }

  [[nodiscard]] bool is_held() const override { return node_->keyspace.context().rules.is_call_suspended; }

  void postpone(std::function<void()> again) override { node_->long_call.postpone(std::move(again)); }
};

}  // namespace

std::unique_ptr<Adapter<Turn>> make_node_turn() { return std::make_unique<NodeTurn>(); }

}  // namespace skein
