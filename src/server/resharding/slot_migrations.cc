#include "slot_migrations.h"

#include <asio/post.hpp>

#include <skein/base/clock.h>
#include <skein/cluster/topology/slot_ranges.h>
#include <skein/command/table/spec.h>
#include <skein/server/append_only/append_only.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/replication/replication.h>

#include "gates/gatekeeper.h"
#include "life/role.h"
#include "life/role_changes.h"

namespace skein {

namespace {

// An import waits while a replica is this far behind, so that it does not force a full sync.
constexpr std::size_t kMaxReplicaLag = std::size_t{16} << 20;
constexpr milliseconds kPollInterval{1};
// A replica with a slow disk delays a job for at most this long. Its primary would give up after a minute.
constexpr seconds kMaxReplicaSaveWait{30};
// The save after a series of imports waits this long for the next import.
constexpr seconds kImportPause{1};

}  // namespace

SlotMigrations::SlotMigrations(Parts parts)
    : parts_(parts),
      check_({parts.settings, parts.keyspace, parts.role, parts.functions, parts.snapshots, parts.replication,
              parts.append_only, parts.memory}),
      dry_runs_({parts.loop, parts.settings, parts.role, parts.turn, check_}),
      rebalancer_({parts.loop, parts.settings, parts.log, parts.role, dry_runs_}),
      leftovers_({parts.loop, parts.keyspace, parts.facts, parts.dispatcher, parts.turn}),
      loaded_({parts.log, parts.keyspace, parts.snapshots}),
      saver_({parts.loop, parts.log, parts.loading, parts.snapshots, parts.replication, parts.append_only}),
      timer_(parts.loop) {
  parts_.facts.run_import = [this](Session& session, std::span<const std::string_view> arguments) {
    return run_import(session, arguments);
  };
}

SlotMigrations::~SlotMigrations() { parts_.keyspace.context().events.stop(*this); }

SlotMigrator& SlotMigrations::migrator() const { return parts_.role.cluster().node().migrator(); }

bool SlotMigrations::may_write() const {
  return parts_.role_changes.has_begun() && !parts_.loading.is_loading() &&
         !parts_.replication.follows_primary() && !parts_.turn.is_held() && !parts_.dispatcher.is_nesting() &&
         !parts_.gates.holds_writers();
}

MigrationOwnerStatus SlotMigrations::status() const {
  return {.may_write = may_write(),
          .end = parts_.replication.offset(),
          .fsynced = parts_.replication.replicas().fsynced(),
          .is_caught_up = export_ != nullptr && export_->is_caught_up(),
          .max_finished_jobs = static_cast<std::size_t>(parts_.settings.cluster_slot_migration_log_max_len),
          .is_saving_import = saver_.is_pending() && read_boot_clock() < confirms_at_,
          .link_wait = describe_link_wait()};
}

std::string_view SlotMigrations::describe_link_wait() const {
  if (export_ != nullptr && export_->waits_for_fork() && parts_.snapshots.has_child())
    return "the source must first finish a save or an AOF rewrite or a full sync";
  if (export_ != nullptr ? export_->waits_for_save() : import_ != nullptr && saver_.is_pending())
    return "the target has not saved the keys yet";
  return import_ != nullptr && do_replicas_lag_ ? "a replica of the target is lagging" : "";
}

void SlotMigrations::advance() {
  if (!parts_.role.is_in_cluster()) return;
  has_new_input_ = true;
  if (std::exchange(is_advancing_, true)) return;
  while (has_new_input_) {
    poll_links();
    has_new_input_ = false;
    run_machine();
    parts_.role.cluster().carry_out_own_effects();
  }
  is_advancing_ = false;
  save_after_imports();
  // From now on, the primary decides which keys a replica has.
  if (parts_.replication.follows_primary() && parts_.replication.is_link_up()) loaded_.release_all();
}

bool SlotMigrations::has_data_on_disk() const {
  return parts_.settings.appendonly || loaded_.has_loaded_any() || parts_.snapshots.completed_saves() > 0 ||
         (!parts_.settings.save.empty() && parts_.snapshots.persistence_facts().last_background_ok);
}

// This save covers the keys for which no source has waited: those that were moved key by key, came from an
// older version, or were written while this node was saving.
void SlotMigrations::save_after_imports() {
  if (import_ != nullptr || !parts_.role.cluster().node().topology().importing().empty()) {
    last_import_at_ = read_boot_clock();
  } else if (last_import_at_ && read_boot_clock() - *last_import_at_ > kImportPause) {
    last_import_at_.reset();
    if (!parts_.role.is_replica() && !parts_.settings.save.empty() &&
        parts_.keyspace.context().unsaved.count() > 0)
      saver_.request([](const Result<void>& /*logged*/) {});
  }
}

// A replica does not know when its primary will delete the leftovers, so every node keeps its copy now.
void SlotMigrations::on_loaded(const std::string& rdb_path) {
  loaded_.on_loaded(rdb_path);
  loaded_.keep(migrator().slot_access().hidden & migrator().marks().leftovers);
}

// One copy covers all slots that a claim has taken. The deletion cannot wait if the copy fails, because
// clients would see the stale keys.
void SlotMigrations::before_slot_is_emptied(Slot slot) {
  if (!loaded_.unkept().has(slot)) return;
  const Topology& topology = parts_.role.cluster().node().topology();
  SlotBitmap lost = loaded_.unkept() - topology.slots_of(kSelf);
  for (const OpenSlot& open : topology.importing()) lost.reset(open.slot);
  lost.set(slot);
  loaded_.keep(lost);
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

// A running script keeps the view of the slots that it started with.
void SlotMigrations::apply_access() {
  if (parts_.turn.is_held()) return;
  const SlotAccess& access = migrator().slot_access();
  const bool is_new = std::exchange(access_revision_, access.revision) != access.revision;
  if (is_new) {
    std::vector<Slot> hidden;
    access.hidden.for_each([&](Slot slot) { hidden.push_back(slot); });
    parts_.keyspace.context().hidden = HiddenSlots(std::move(hidden));
    parts_.role.cluster().router().set_blocked(access.blocked, access.is_overdue);
    if (parts_.waiting.has(SuspendReason::kSlotHandover))
      parts_.turns.resume_later(SuspendReason::kSlotHandover);
  }
  // A restarted primary must not change its data while the restart guard compares it with the replicas'.
  const bool may_delete = may_write() && !parts_.role.cluster().node().refuses_replicas();
  if (std::exchange(could_write_, may_delete) != may_delete || is_new) {
    // The keys stay hidden until their copy has been kept, which the next call tries again.
    could_write_ = may_delete && loaded_.keep(access.to_delete);
    leftovers_.set_slots(could_write_ ? access.to_delete : SlotBitmap{});
  }
  leftovers_.resume();
}

void SlotMigrations::perform(const MigrationStep& step) {
  using Kind = MigrationStep::Kind;
  switch (step.kind) {
    case Kind::kReplicateMarks: parts_.replication.send_migration_marks(step.text); return wake_after({});
    case Kind::kConnect:
      if (const auto disk = check_.check_nodes_file(); !disk)
        return migrator().on_link_failed("the source " + disk.error().message(), read_clocks());
      parts_.keyspace.context().events.listen(*this, 0);
      export_ = std::make_shared<ExportLink>(ExportLink::Parts{parts_.loop, parts_.settings, parts_.log,
                                                               parts_.role.cluster().node(), parts_.keyspace,
                                                               parts_.commands, parts_.snapshots,
                                                               parts_.replication, *this},
                                             *migrator().current_job());
      return;
    case Kind::kCopy:
      if (export_ != nullptr) export_->request_copy();
      return wake_after({});
    case Kind::kSend:
      // After the grant the target has the keys, and the slots of an accepted import were empty.
      if (step.message == LinkMessage::kGrant || step.message == LinkMessage::kAccept)
        loaded_.release(migrator().marks().slots);
      if (export_ != nullptr) export_->send(step.message, step.shard);
      if (import_ != nullptr) import_->send(step.message, step.shard);
      return;
    case Kind::kPauseWrites: return parts_.gatekeeper.pause_writes(GateCause::kSlotHandover, true);
    case Kind::kResumeWrites: return parts_.gatekeeper.pause_writes(GateCause::kSlotHandover, false);
    case Kind::kSyncAof: wanted_fsync_ = parts_.replication.offset(); return wake_after({});
    case Kind::kCloseLink: return close_link(step.text);
  }
}

void SlotMigrations::close_link(std::string_view reason) {
  if (export_ != nullptr) export_->close();
  if (import_ != nullptr) {
    saver_.cancel();
    import_->end(reason);
  }
  if (parts_.waiting.has(SuspendReason::kImport)) parts_.turns.resume_later(SuspendReason::kImport);
  wanted_fsync_.reset();
  asio::post(parts_.loop,
             [exported = std::exchange(export_, nullptr), imported = std::exchange(import_, nullptr)] {});
}

void SlotMigrations::poll_links() {
  if (export_ == nullptr && import_ == nullptr) return;
  const MonoTime now = read_boot_clock();
  if (export_ != nullptr) export_->poll(now, may_write());
  if (import_ == nullptr) return;
  import_->poll(now);
  do_replicas_lag_ = false;
  parts_.replication.replicas().for_each_session([this](const ReplicaSession& replica) {
    do_replicas_lag_ = do_replicas_lag_ || replica.owed > kMaxReplicaLag;
  });
  if (parts_.waiting.has(SuspendReason::kImport))
    must_delay_import() ? wake_after(kPollInterval) : parts_.turns.resume_later(SuspendReason::kImport);
  const auto fsynced = parts_.replication.replicas().fsynced();
  if (!wanted_fsync_ || !fsynced || *fsynced >= *wanted_fsync_) return;
  parts_.append_only.start_fsync();
  wake_after(kPollInterval);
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
  // This closes the link of an export that has given way to the import.
  const SlotBitmap slots = migrator().current_job()->slots;
  MigrationOwnerStatus waiting = status();
  waiting.may_write = false;
  for (const MigrationStep& step : parts_.role.cluster().node().advance_migration(waiting, read_clocks()))
    perform(step);
  parts_.keyspace.context().events.listen(*this, 0);
  import_ = std::make_shared<ImportLink>(ImportLink::Parts{parts_.settings, parts_.keyspace,
                                                           parts_.dispatcher, parts_.memory, saver_, *this},
                                         session, slots, parts_.facts.now.mono);
  if (const auto disk = check_.check_nodes_file(); !disk)
    migrator().on_link_failed("the target " + disk.error().message(), read_clocks());
  advance();
}

bool SlotMigrations::must_delay_import() const {
  return do_replicas_lag_ || parts_.gates.shuts(gate::kBusy | gate::kPauseAll | gate::kPauseWrite);
}

// After its job has ended, a link's input is discarded until the source closes it. Closing it here could
// reset the connection before the source has read the reason.
bool SlotMigrations::run_import(Session& session, std::span<const std::string_view> arguments) {
  if (import_ == nullptr || &import_->client() != &session) return true;
  Prepared request{.arguments = arguments};
  parts_.dispatcher.prepare_original(request, 0);
  if (request.command != nullptr && request.command->spec->group != Group::kCluster && must_delay_import()) {
    parts_.waiting.admit(session, SuspendReason::kImport, *request.command, arguments);
    return false;
  }
  import_->run(request);
  return true;
}

void SlotMigrations::on_closed(Session& session) {
  dry_runs_.on_closed(session);
  if (import_ == nullptr || &import_->client() != &session) return;
  saver_.cancel();
  asio::post(parts_.loop, [imported = std::exchange(import_, nullptr)] {});
  migrator().on_link_failed("the connection to the source was lost", read_clocks());
  wake_after({});
}

void SlotMigrations::on_link_message(LinkMessage message, std::string_view detail) {
  migrator().on_link_message(message, detail, read_clocks());
  advance();
}

void SlotMigrations::on_link_failed(std::string reason) {
  migrator().on_link_failed(std::move(reason), read_clocks());
  advance();
}

// A key listener must not act, so the job's steps wait for the end of the iteration.
void SlotMigrations::on_flushed(int db) {
  if (db <= 0) migrator().on_link_failed("the data was flushed during the migration", read_clocks());
}

// The effects, such as saving nodes.conf, wait for the end of the iteration.
void SlotMigrations::follow_marks(std::string_view text) {
  const MigrationMarks& marks = migrator().marks();
  const auto before = std::pair(marks.job, marks.phase);
  migrator().follow_marks(text);
  if (marks.phase != MigrationPhase::kImported) {
    confirms_at_ = {};
  } else if (before != std::pair(marks.job, marks.phase) && import_ == nullptr && has_data_on_disk()) {
    // This replica's files may be the only ones of its shard that survive a power cut.
    confirms_at_ = read_boot_clock() + kMaxReplicaSaveWait;
    saver_.request([this](const Result<void>& /*logged*/) { advance(); });
  }
  run_machine();
}

std::string SlotMigrations::redirect_from_leaving_slot(Slot slot, const Session& client) const {
  return parts_.role.cluster().router().redirect_from_leaving_slot(slot, client);
}

void SlotMigrations::check_import(const NodeId& source, const SlotBitmap& slots, const SlotSizes& sizes,
                                  ReplyWriter& reply) {
  CheckReport report;
  slots.empty() ? check_.check_member(report) : check_.check_target(source, slots, sizes, report);
  report.write(reply);
}

SlotMigrations::LinkFigures SlotMigrations::link_figures() const {
  const Now now = read_clocks();
  const MonoTime heard = export_ != nullptr   ? export_->heard_at()
                         : import_ != nullptr ? import_->client().last_active
                                              : now.mono;
  const bool has_child = export_ != nullptr && export_->has_snapshot_child();
  return {.last_ack = now.wall + std::chrono::duration_cast<milliseconds>(heard - now.mono),
          .cow_bytes = has_child ? parts_.snapshots.persistence_facts().cow_now : 0,
          .queued_bytes = buffered()};
}

}  // namespace skein
