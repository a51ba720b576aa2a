// Runs the state machine of atomic slot migration (cluster/node/migration/migrator.h), and passes each of its
// steps to the component that performs it.
#pragma once

#include "import_saver.h"
#include "job_link.h"
#include "leftover_keys.h"
#include "migration_gate.h"

namespace skein {

class SlotMigrations {
 public:
  struct Parts {
    asio::io_context& loop;
    const Settings& settings;
    const Role& role;
    Turn& turn;
    Replication& replication;
    MigrationGate& gate;
    JobLink& link;
    ImportSaver& saver;
    LeftoverKeys& leftovers;
  };
  explicit SlotMigrations(Parts parts) : parts_(parts), timer_(parts.loop) {}

  // Runs the migration state machine and performs its steps. Call it after each event that the cluster state
  // machine handles, and after each event loop iteration while is_busy().
  void advance();
  [[nodiscard]] bool is_busy() const { return is_busy_; }
  void on_closed(const Session& session);
  // `accept_link` makes `session` the connection of the import that has just started. `follow_marks` applies
  // the migration state (the marks) that this replica has received from its primary.
  void accept_link(Session& session);
  void follow_marks(std::string_view text);

 private:
  [[nodiscard]] SlotMigrator& migrator() const;
  [[nodiscard]] bool may_write() const { return !parts_.turn.is_held() && parts_.gate.may_write(); }
  [[nodiscard]] MigrationOwnerStatus status() const;
  void run_machine();
  void apply_access();
  void perform(const MigrationStep& step);
  void poll_link();
  // Schedules an empty event loop iteration after `delay`. The end of that iteration sends the replication
  // stream to the replicas, and calls `advance` if a migration is in progress.
  void wake_after(milliseconds delay);

  Parts parts_;
  asio::steady_timer timer_;
  std::optional<MonoTime> wakes_at_;
  bool is_busy_ = false;
  bool is_advancing_ = false;
  bool has_new_input_ = false;
  std::uint64_t access_revision_ = 0;
  std::optional<ReplOffset> wanted_fsync_;
  // The deadline for this replica to save imported keys. After it, the replica confirms the import to its
  // primary even if the save is unfinished.
  MonoTime confirms_at_{};
};

}  // namespace skein
