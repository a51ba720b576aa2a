#include "slot_migrations.h"

#include <skein/base/clock.h>
#include <skein/server/cluster/cluster_runner.h>

#include "roles/role.h"

namespace skein {

SlotMigrator& SlotMigrations::migrator() const { return parts_.role.cluster().node().migrator(); }

MigrationOwnerStatus SlotMigrations::status() const {
  return {.may_write = may_write() && parts_.role.cluster().node().recovery.id_grant().has_value(),
          .end = parts_.replication.offset(),
          .fsynced = parts_.replication.replicas().fsynced(),
          .is_caught_up = parts_.link.exporting() != nullptr && parts_.link.exporting()->is_caught_up(),
          .max_finished_jobs = static_cast<std::size_t>(parts_.settings.cluster_slot_migration_log_max_len),
          .is_saving_import = parts_.saver.is_pending() && read_boot_clock() < confirms_at_,
          .link_wait = parts_.link.describe_wait()};
}

void SlotMigrations::advance() {
  if (!parts_.role.is_in_cluster()) return;
  has_new_input_ = true;
  if (std::exchange(is_advancing_, true)) return;
  while (has_new_input_) {
    poll_link();
    has_new_input_ = false;
    run_machine();
    parts_.role.cluster().carry_out_own_effects();
  }
  is_advancing_ = false;
  const bool imports_by_key = !parts_.role.cluster().node().topology().importing().empty();
  parts_.saver.save_after_imports(parts_.link.importing() != nullptr || imports_by_key,
                                  !parts_.role.is_replica());
}

void SlotMigrations::run_machine() {
  for (bool has_steps = true; has_steps;) {
    const std::vector<MigrationStep> steps =
        parts_.role.cluster().node().advance_migration(status(), read_clocks());
    apply_access();
    for (const MigrationStep& step : steps) perform(step);
    has_steps = !steps.empty();
  }
  is_busy_ = migrator().is_busy() || migrator().slot_access().revision != access_revision_;
}

// Applies the migration's current sets of blocked and hidden slots. Does nothing while a script is running,
// so that the keys visible to the script do not change.
void SlotMigrations::apply_access() {
  if (parts_.turn.is_held()) return;
  const SlotAccess& access = migrator().slot_access();
  const bool is_new = std::exchange(access_revision_, access.revision) != access.revision;
  if (is_new) {
    parts_.role.cluster().router().set_blocked(access.blocked, access.is_overdue);
    parts_.gate.resume(SuspendReason::kSlotHandover);
  }
  // Keys that a migration left in another shard's slots must not be deleted while this primary is checking
  // whether it lost writes in a restart. That check compares its data with its replicas' data.
  const bool may_delete = may_write() && !parts_.role.cluster().node().recovery.refuses_replicas();
  parts_.leftovers.update(access, is_new, may_delete);
}

void SlotMigrations::perform(const MigrationStep& step) {
  using Kind = MigrationStep::Kind;
  switch (step.kind) {
    case Kind::kReplicateMarks: parts_.replication.send_migration_marks(step.text); return wake_after({});
    case Kind::kConnect: return parts_.link.connect();
    case Kind::kCopy:
      if (parts_.link.exporting() != nullptr) parts_.link.exporting()->request_copy();
      return wake_after({});
    case Kind::kSend: return parts_.link.send(step.message, step.shard);
    case Kind::kPauseWrites: return parts_.gate.pause_writes(true);
    case Kind::kResumeWrites: return parts_.gate.pause_writes(false);
    case Kind::kSyncAof: wanted_fsync_ = parts_.replication.offset(); return wake_after({});
    case Kind::kCloseLink: wanted_fsync_.reset(); return parts_.link.close(step.text);
  }
}

void SlotMigrations::poll_link() {
  constexpr milliseconds kLinkPollInterval{1};
  if (parts_.link.exporting() != nullptr) parts_.link.exporting()->poll(read_boot_clock(), may_write());
  if (parts_.link.importing() == nullptr) return;
  parts_.link.importing()->poll(read_boot_clock());
  if (parts_.gate.poll_import()) wake_after(kLinkPollInterval);
  if (wanted_fsync_ && parts_.saver.fsync_if_behind(*wanted_fsync_)) wake_after(kLinkPollInterval);
}

void SlotMigrations::wake_after(milliseconds delay) {
  const MonoTime at = read_boot_clock() + delay;
  if (wakes_at_ && *wakes_at_ <= at) return;
  wakes_at_ = at;
  timer_.expires_after(delay);
  timer_.async_wait([this](const asio::error_code& cancelled) {
    if (cancelled) return;
    wakes_at_.reset();
    if (parts_.turn.is_held()) return;
    parts_.turn.begin();
    parts_.turn.end();
  });
}

void SlotMigrations::accept_link(Session& session) {
  // Perform the state machine's pending steps before accepting the new link. If this import has displaced an
  // export, those steps close the export's link.
  const SlotBitmap slots = migrator().current_job()->slots;
  MigrationOwnerStatus waiting = status();
  waiting.may_write = false;
  for (const MigrationStep& step : parts_.role.cluster().node().advance_migration(waiting, read_clocks()))
    perform(step);
  parts_.link.accept(session, slots);
  advance();
}

void SlotMigrations::on_closed(const Session& session) {
  if (parts_.link.importing() == nullptr || &parts_.link.importing()->client() != &session) return;
  parts_.link.close({});
  migrator().on_link_failed("the connection to the source was lost", read_clocks());
  wake_after({});
}

// Applies the migration state that this replica has received from its primary. The resulting cluster effects,
// such as saving nodes.conf, run at the end of the event loop iteration.
void SlotMigrations::follow_marks(std::string_view text) {
  // A replica with a slow disk delays a migration for at most this long, which is below its primary's timeout
  // of one minute.
  constexpr seconds kMaxReplicaSaveWait{30};
  const MigrationMarks& marks = migrator().marks();
  const auto before = std::pair(marks.job, marks.phase);
  migrator().follow_marks(text);
  if (marks.phase != MigrationPhase::kImported) {
    confirms_at_ = {};
  } else if (before != std::pair(marks.job, marks.phase) && parts_.link.importing() == nullptr &&
             parts_.link.has_data_on_disk()) {
    // Save the imported keys before confirming the import, because this replica's files may be the only ones
    // in the shard that survive a power failure.
    confirms_at_ = read_boot_clock() + kMaxReplicaSaveWait;
    parts_.saver.request([this](const Result<void>& /*logged*/) { advance(); });
  }
  run_machine();
}

}  // namespace skein
