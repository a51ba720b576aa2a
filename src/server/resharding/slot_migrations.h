// Connects the state machine of atomic slot migration (cluster/node/migration/migrator.h) to this server's
// keys, links, replication stream and AOF.
#pragma once

#include <memory>
#include <optional>

#include <skein/keyspace/key_events.h>
#include <skein/services/slot_migration_actions.h>

#include "export_link.h"
#include "import_link.h"
#include "leftover_keys.h"
#include "rebalancer.h"

namespace skein {

class AppendOnly;
class ClientTurns;
class GateMask;
class Gatekeeper;
class Loading;
class RoleChanges;

class SlotMigrations final : public SlotMigrationActions,
                             private link_messages::Listener,
                             private KeyListener {
 public:
  struct Parts {
    asio::io_context& loop;
    const Settings& settings;
    Log& log;
    Keyspace& keyspace;
    const Role& role;
    const CommandTable& commands;
    NodeFacts& facts;
    const GateMask& gates;
    Dispatcher& dispatcher;
    ClientTurns& turns;
    WaitingRoom& waiting;
    Turn& turn;
    const Loading& loading;
    Snapshots& snapshots;
    Replication& replication;
    AppendOnly& append_only;
    const MemoryLimit& memory;
    Gatekeeper& gatekeeper;
    const RoleChanges& role_changes;
  };
  explicit SlotMigrations(Parts parts);
  ~SlotMigrations() override;
  SlotMigrations(const SlotMigrations&) = delete;
  SlotMigrations& operator=(const SlotMigrations&) = delete;

  // Must be called after each input to the cluster node, and after each event loop iteration while busy.
  void advance() override;
  [[nodiscard]] bool is_busy() const { return is_busy_; }
  void on_closed(Session& session);
  // Returns the memory that holds writes for the target.
  [[nodiscard]] std::size_t buffered() const { return export_ != nullptr ? export_->buffered() : 0; }

  void accept_link(Session& session) override;
  void follow_marks(std::string_view text) override;
  [[nodiscard]] LinkFigures link_figures() const override;
  Result<std::string> start_rebalance(const RebalanceRequest& request) override {
    return rebalancer_.start(request);
  }
  Result<void> stop_rebalance() override { return rebalancer_.stop(); }
  [[nodiscard]] RebalanceStatus rebalance_status() const override { return rebalancer_.status(); }

 private:
  [[nodiscard]] SlotMigrator& migrator() const;
  [[nodiscard]] bool may_write() const;
  [[nodiscard]] MigrationOwnerStatus status() const;
  void run_machine();
  void apply_access();
  void perform(const MigrationStep& step);
  void close_link(std::string_view reason);
  void poll_links();
  // Runs an empty event loop iteration after `delay`, which sends the stream to replicas and calls `advance`.
  void wake_after(milliseconds delay);

  [[nodiscard]] bool must_delay_import() const;
  bool run_import(Session& session, std::span<const std::string_view> arguments);

  void on_link_message(LinkMessage message, std::string_view detail) override;
  void on_link_failed(std::string reason) override;
  void on_link_drained() override { advance(); }
  void on_changed(const KeyChange& /*change*/) override {}
  void on_flushed(int db) override;

  Parts parts_;
  Rebalancer rebalancer_;
  LeftoverKeys leftovers_;
  asio::steady_timer timer_;
  std::optional<MonoTime> wakes_at_;
  // Closed links are shared with a posted handler, because they may be closed from their own callbacks.
  std::shared_ptr<ExportLink> export_;
  std::shared_ptr<ImportLink> import_;
  bool is_busy_ = false;
  bool is_advancing_ = false;
  bool has_new_input_ = false;
  bool could_write_ = false;
  bool do_replicas_lag_ = false;
  std::uint64_t access_revision_ = 0;
  std::optional<ReplOffset> wanted_fsync_;
};

}  // namespace skein
