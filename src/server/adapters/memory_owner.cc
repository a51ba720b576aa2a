// Tells MemoryLimit when keys may be evicted, and which memory does not count towards maxmemory.
#include <utility>

#include <fmt/format.h>

#include "components.h"

namespace skein {

namespace {

class MemoryAdapter final : public Adapter<MemoryLimit::Owner> {
 public:
  // Forbids eviction during loading, while writes are blocked, after a shutdown handover, and on a replica
  // with replica-ignore-maxmemory. While eviction is forbidden, commands are not refused with OOM either.
  [[nodiscard]] bool may_evict() const override {
    constexpr std::uint32_t kWritersWait = gate::kPauseAll | gate::kPauseWrite | gate::kLease | gate::kBusy;
    if (node_->loading.is_loading() || node_->gates.shuts(kWritersWait) || node_->stopping.handed_over)
      return false;
    return !node_->role.is_replica() || !node_->config->replica_ignore_maxmemory;
  }

  // Returns the number of bytes that do not count towards maxmemory. They are in output buffers (for clients,
  // replicas and cluster nodes), cluster bus input, unexecuted requests, script engines and TLS buffers.
  [[nodiscard]] std::size_t uncounted() const override {
    const std::size_t bus = node_->role.is_on_bus() ? node_->role.cluster().buffered() : 0;
    return node_->turns.unsent() + node_->turns.unexecuted() + node_->replication.memory_beyond_backlog() +
           bus + node_->job_link.buffered() + node_->scripts.engines_memory() + node_->tls.stats().memory;
  }

  [[nodiscard]] bool frees_pending() const override { return node_->lazy_free.frees_tables(); }

  // A snapshot's memory belongs here, because evicting a key can move the key's bytes to the snapshot.
  [[nodiscard]] std::size_t being_freed() const override {
    return node_->lazy_free.bytes_pending() + node_->snapshots.memory();
  }

  void on_evicted() override {
    node_->replication.tell_owed_removals();
    node_->turns.count_pushes();
    warn_once(logged_eviction_, "keys are evicted. To keep more keys, raise that limit");
  }

  void on_slice(microseconds took) override {
    node_->stats.events.add("eviction-cycle", took, node_->facts.now.wall);
  }

  void on_refusal_changed() override {
    node_->gates.set(GateCause::kMemoryShort, node_->memory_limit.refuses());
    if (!node_->memory_limit.is_full()) return;
    warn_once(logged_refusal_,
              "commands that need memory are refused (OOM). Raise that limit, delete keys, or set a "
              "maxmemory-policy that evicts");
  }

 private:
  // Logs an effect of the container's limit, unless it has been logged for the same limit.
  void warn_once(std::uint64_t& logged, std::string_view effect) const {
    const std::uint64_t limit = node_->config->container_memory_limit;
    if (!node_->config->is_limited_by_container() || std::exchange(logged, limit) == limit) return;
    node_->log.warning(fmt::format("The container's memory limit of {} MiB leaves {} MiB for data, so {}",
                                   limit >> 20, node_->config->memory_ceiling >> 20, effect));
  }

  std::uint64_t logged_refusal_ = 0;
  std::uint64_t logged_eviction_ = 0;
};

}  // namespace

std::unique_ptr<Adapter<MemoryLimit::Owner>> make_memory_owner() { return std::make_unique<MemoryAdapter>(); }

}  // namespace skein
