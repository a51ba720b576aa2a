// Forwards the requests of commands such as SHUTDOWN, INFO and DEBUG to the components that handle them.
#include <csignal>
#include <cstdlib>
#include <ctime>

#include <skein/base/clock.h>

#include "components.h"

namespace skein {

namespace {

class NodeActions final : public Adapter<ProcessActions> {
 public:
  Result<void> shut_down(const ShutdownRequest& request) override {
    if (request.nosave) node_->crash_recovery.discard_note();
    return node_->shutdown.begin(request);
  }
  [[nodiscard]] bool waits_to_shut_down() const override { return node_->stopping.ending.is_under_way(); }
  bool abort_shutdown() override { return node_->shutdown.abort(); }
  void on_sentinel_hello(std::string_view text) override {
    node_->sentinels.watchers().on_hello(text, node_->facts.now.mono);
    node_->crash_recovery.update_note();
  }
  void on_told_to_be_primary(bool by_sentinel) override {
    node_->role_changes.end_resignation();
    by_sentinel ? node_->sync_file.on_promoted() : node_->sync_file.accept_data();
  }
  [[nodiscard]] bool is_recovering() const override { return node_->crash_recovery.is_under_way(); }
  bool on_recovery_offer(const Session& replica, std::string_view offer) override {
    return node_->crash_recovery.on_recovery_offer(replica, offer);
  }
  bool on_recovery_data(const Session& replica, std::string_view bytes) override {
    return node_->crash_recovery.on_recovery_data(replica, bytes);
  }
  void free_later(std::shared_ptr<void> data, std::size_t count, Session* waiter) override {
    // Flushes finish in order, so their sequence numbers serve as offsets.
    const ReplOffset number{++flushes_};
    ReplyGate& gate = node_->turns.gate();
    if (auto* const client = dynamic_cast<Client*>(waiter != nullptr ? waiter->peer() : nullptr))
      gate.held().extend(Commit::kFreed, client, number, node_->facts.now.mono);
    node_->lazy_free.free_flushed(std::move(data), count,
                                  [&gate, number] { gate.release(Commit::kFreed, number); });
  }

  InfoFacts collect_info(unsigned wanted) override { return collect<InfoFacts>(wanted); }
  void reset_statistics() override {
    node_->network_report.reset_statistics();
    node_->keyspace_report.reset_statistics();
    node_->durability_report.reset_statistics();
  }
  NodeCondition condition() override {
    auto node = collect<NodeCondition>();
    node_->restart_check.fill(node);
    return node;
  }
  SuccessorReport successor_report() override {
    const Settings& settings = node_->config.settings();
    const std::size_t allocated = allocated_bytes();
    return {.maxmemory = settings.effective_maxmemory(),
            .used_memory = allocated - std::min(allocated, node_->memory_limit.uncounted()),
            .can_write = node_->restart_check.can_write() && !node_->gates.shuts(gate::kDisk),
            // In a cluster or group, the heartbeats say that.
            .is_forbidden = !node_->role.is_in_cluster() && settings.replica_priority == 0,
            .would_restart = node_->restart_check.would_restart()};
  }
  std::string node_summary() override { return node_->dashboard.own_summary(); }
  bool fetch_password_hashes() override { return node_->fingerprints.fetch_passwords(); }
  std::optional<std::uint32_t> password_hash_for(const Session& client) override {
    return client.user ? node_->fingerprints.passwords_for(*client.user) : std::nullopt;
  }

  // DEBUG SLEEP also blocks the cluster bus, because other nodes are meant to see this node as failed.
  void sleep(microseconds time) override {
    timespec left{time.count() / 1'000'000, (time.count() % 1'000'000) * 1000};
    while (nanosleep(&left, &left) != 0) {
    }
  }

  [[noreturn]] void crash(bool by_assert) override {
    if (by_assert) std::abort();
    std::raise(SIGSEGV);
    std::_Exit(1);
  }

  void log_notice(std::string_view line) override { node_->log.notice(line); }
  void log_warning(std::string_view line) override { node_->log.warning(line); }
  void log_of_script(int level, std::string_view line) override {
    constexpr void (Log::* kByLevel[])(std::string_view) = {&Log::debug, &Log::verbose, &Log::notice,
                                                            &Log::warning};
    (node_->log.*kByLevel[level])(line);
  }
  void log_outsider(std::string_view cause, std::string_view line) override {
    node_->log.rate_limited(cause, LogLevel::kWarning, line);
  }
  std::int64_t wall_micros() override { return read_wall_micros(); }
  void set_active_expire(bool on) override { node_->expiry.set_on(on); }
  void pause_cron(bool on) override { node_->cron.pause(on); }

 private:
  template <typename Report>
  Report collect(auto... wanted) {
    Report report;
    node_->process_report.fill(report, wanted...);
    node_->keyspace_report.fill(report, wanted...);
    node_->network_report.fill(report, wanted...);
    node_->durability_report.fill(report);
    node_->replica_checks.fill(report);
    node_->crash_recovery.fill(report);
    return report;
  }

  std::int64_t flushes_ = 0;
};

}  // namespace

std::unique_ptr<Adapter<ProcessActions>> make_node_actions() { return std::make_unique<NodeActions>(); }

}  // namespace skein
