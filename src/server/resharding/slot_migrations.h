// Connects the state machine of atomic slot migration (cluster/node/migration/migrator.h) to this server's
// keys, links, replication stream and AOF.
#pragma once

#include <memory>
#include <optional>

#include <skein/keyspace/key_events.h>
#include <skein/services/slot_migration_actions.h>

#include "dry_runs.h"
#include "export_link.h"
#include "import_link.h"
#include "import_saver.h"
#include "leftover_keys.h"
#include "loaded_keys.h"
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
    Functions& functions;
  };
  explicit SlotMigrations(Parts parts);
  ~SlotMigrations() override;
  SlotMigrations(const SlotMigrations&) = delete;
  SlotMigrations& operator=(const SlotMigrations&) = delete;

  // Must be called after each input to the cluster node, and after each event loop iteration while busy.
  void advance() override;
  [[nodiscard]] bool is_busy() const { return is_busy_; }
  void on_closed(Session& session);
  // Must be called when the data has been loaded at startup. `rdb_path` is empty unless it came from that
  // file.
  void on_loaded(const std::string& rdb_path);
  // Must be called before the cluster deletes the keys of a slot that it has lost.
  void before_slot_is_emptied(Slot slot);
  // Returns the memory that holds writes for the target.
  [[nodiscard]] std::size_t buffered() const { return export_ != nullptr ? export_->buffered() : 0; }

  void accept_link(Session& session) override;
  void follow_marks(std::string_view text) override;
  [[nodiscard]] LinkFigures link_figures() const override;
  [[nodiscard]] std::optional<Slot> find_leaving_slot(Slot from) const override {
    return migrator().find_leaving_slot(from);
  }
  [[nodiscard]] std::string redirect_from_leaving_slot(Slot slot, const Session& client) const override;
  Result<void> check_step(Session& client, const NodeId& target, const SlotBitmap& slots) override {
    return dry_runs_.check_step(client, target, slots);
  }
  void check_import(const NodeId& source, const SlotBitmap& slots, const SlotSizes& sizes,
                    ReplyWriter& reply) override;
  Result<std::string> start_rebalance(const RebalanceRequest& request, Session& client) override {
    return rebalancer_.start(request, client);
  }
  Result<void> stop_rebalance() override { return rebalancer_.stop(); }
  [[nodiscard]] RebalanceStatus rebalance_status() const override { return rebalancer_.status(); }

 private:
  [[nodiscard]] SlotMigrator& migrator() const;
  [[nodiscard]] bool may_write() const;
  [[nodiscard]] MigrationOwnerStatus status() const;
  [[nodiscard]] std::string_view describe_link_wait() const;
  void run_machine();
  void apply_access();
  void perform(const MigrationStep& step);
  void close_link(std::string_view reason);
  void poll_links();
  void save_after_imports();
  // Runs an empty event loop iteration after `delay`, which sends the stream to replicas and calls `advance`.
  void wake_after(milliseconds delay);

  [[nodiscard]] bool must_delay_import() const;
  bool run_import(Session& session, std::span<const std::string_view> arguments);

  void on_link_message(LinkMessage message, std::string_view detail) override;
  void on_link_failed(std::string reason) override;
  void on_link_drained() override { advance(); }
  [[nodiscard]] bool has_data_on_disk() const override;
  void on_changed(const KeyChange& /*change*/) override {}
  void on_flushed(int db) override;

  Parts parts_;
  MigrationCheck check_;
  DryRuns dry_runs_;
  Rebalancer rebalancer_;
  LeftoverKeys leftovers_;
  LoadedKeys loaded_;
  ImportSaver saver_;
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
  std::optional<MonoTime> last_import_at_;  // It is reset when the save after that import is requested.
  MonoTime confirms_at_{};  // This replica waits until then for its save of the imported keys.
};

}  // namespace skein
