#include "crash_recovery.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <asio/post.hpp>

#include <skein/base/clock.h>
#include <skein/config/config.h>
#include <skein/disk/directory_sync.h>
#include <skein/disk/dump_target.h>
#include <skein/doctor/condition.h>
#include <skein/server/append_only/append_only.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/log/log.h>
#include <skein/server/process/job_thread.h>
#include <skein/server/replication/replication.h>
#include <skein/server/sentinel/sentinel_handover.h>
#include <skein/server/snapshots/snapshots.h>
#include <skein/services/info_facts.h>
#include <skein/session/session_registry.h>

#include "loaded_files.h"
#include "roles/role.h"

namespace skein {

bool CrashRecovery::is_persistent_standalone() const {
  const Settings& settings = parts_.sync.config.settings();
  const Role& role = parts_.role;
  if (role.is_on_bus() && role.cluster().node().group.group_state() != GroupState::kPlain) return false;
  return !role.is_sentinel() && settings.replicaof.host.empty() &&
         (!settings.save.empty() || settings.appendonly);
}

// Returns whether an operator has chosen the loaded files since the crash. Besides a placed file, that shows
// in an AOF that has been removed, or in an RDB file that is a copy of the last one.
bool CrashRecovery::has_restored_files() const {
  if (parts_.loaded_files.is_placed()) return true;
  if (parts_.loaded_files.is_from_aof()) return false;
  const std::string path = parts_.sync.snapshots.path();
  // After an interrupted recovery, the copy's RDB file stands in for the AOF.
  if (parts_.sync.config->appendonly &&
      parts_.sync.snapshots.dumps().origin_of(path) != DumpOrigin::kFullSync)
    return true;
  const DumpTarget target(path);
  return target.kind() == DumpTarget::Kind::kPlain && FileStamp::of(path) &&
         target.has_marked_other_file(path);
}

// A restored file has no marker until the next save, but it must not count as restored again after a crash.
void CrashRecovery::mark_own_rdb() const {
  const std::string path = parts_.sync.snapshots.path();
  const DumpTarget target(path);
  if (target.kind() == DumpTarget::Kind::kPlain && FileStamp::of(path) &&
      target.has_marked_other_file(path) && !parts_.sync.snapshots.dumps().is_foreign(path))
    target.mark_as_own(path);
}

void CrashRecovery::begin(std::function<void()> done) {
  const ReplicaNote& note = parts_.loaded_files.replica_note();
  const DatasetHistory& dataset = parts_.replication.dataset();
  const auto& loaded = dataset.loaded_position();
  // An AOF can have later writes than any replica, and without a position nothing would show that.
  const bool is_incomparable =
      !loaded && parts_.loaded_files.is_from_aof() && parts_.sync.keyspace.total_keys() > 0;
  if (note.replicas == 0 || !is_persistent_standalone() || has_restored_files() || is_incomparable) {
    keeps_note_ = true;
    update_note();
    return done();
  }
  done_ = std::move(done);
  recovery_.emplace(note, loaded ? DataStamp{loaded->id, loaded->until, loaded->until} : DataStamp{},
                    dataset.history().ancestry, read_boot_clock());
  parts_.sync.logger.notice(fmt::format(
      "This primary was not shut down cleanly. Waiting up to {} seconds for its {} replica(s), which may have "
      "later writes than its files. Clients get LOADING meanwhile. "
      "To serve its own files instead, stop the replicas before you start the primary",
      PrimaryRecovery::kWait.count(), note.replicas));
  parts_.sync.loading.hold(Loading::Hold::kClientsAndSaves);
}

void CrashRecovery::update_note() {
  if (!keeps_note_) return;
  const ReplicaNote& before = parts_.loaded_files.replica_note();
  const ReplicationId id = parts_.replication.dataset().history().id;
  // Sentinels promote the best replica themselves.
  const bool applies = is_persistent_standalone() && !parts_.role.is_replica() &&
                       parts_.sentinels.watchers().recent(read_boot_clock()).empty();
  if (!applies || id != before.id) synced_.clear();
  ReplicaNote note;
  if (applies) {
    const std::vector<std::string> connected = parts_.replication.replicas().recovery_sources();
    for (const std::string& replica : connected) {
      if (synced_.size() < PrimaryRecovery::kMaxReplicas) synced_.insert(replica);
    }
    // Replicas behind one NAT gateway can have the same address.
    const std::size_t count =
        std::max({synced_.size(), connected.size(), id == before.id ? before.replicas : std::size_t{0}});
    if (count > 0) note = {id, count};
  }
  if (note == before) return;
  parts_.loaded_files.set_replica_note(note);
  if (note.replicas > 0) mark_own_rdb();
  // The note must survive a power failure. If it is lost, a replica still keeps a copy of its data.
  parts_.sync.jobs.submit([path = parts_.sync.snapshots.path()] { (void)sync_folder_of(path); });
}

void CrashRecovery::stop() {
  keeps_note_ = false;
  copy_.reset();
  recovery_.reset();
}

void CrashRecovery::discard_note() {
  if (recovery_) parts_.loaded_files.set_replica_note({});
}

bool CrashRecovery::on_recovery_offer(const Session& session, std::string_view text) {
  const auto offer = RecoveryOffer::parse(text);
  if (!recovery_ || !offer) return false;
  const std::string replica = origin_of_replica(session);
  if (!recovery_->on_offer(replica, *offer, read_boot_clock())) {
    finish_if_done();
    return false;
  }
  parts_.sync.logger.notice(
      fmt::format("Replica {} has later writes than this primary, up to offset {}. Copying its dataset",
                  replica, offer->data.offset.value));
  const FullSync::Source source{.length = std::nullopt,
                                .id = offer->data.id,
                                .offset = offer->data.offset,
                                .prefers_file = true};
  copy_ = Copy{replica, offer->data, session.id(),
               std::make_shared<FullSync>(parts_.sync, source, read_wall_clock())};
  const auto begun = copy_->sync->begin();
  if (!begun) fail_copy(begun.error().message());
  return begun.has_value();
}

bool CrashRecovery::on_recovery_data(const Session& session, std::string_view bytes) {
  if (!recovery_ || !copy_ || copy_->sender != session.id()) return false;
  if (!bytes.empty()) {
    const auto taken = copy_->sync->take(bytes);
    taken ? recovery_->on_copy_progress(read_boot_clock()) : fail_copy(taken.error().message());
    return taken.has_value();
  }
  copy_->sender.reset();
  recovery_->on_copy_received();
  // The dataset must not be replaced from inside a command.
  asio::post(parts_.loop, [this, weak = std::weak_ptr(copy_->sync)] {
    if (const auto sync = weak.lock())
      sync->complete([this](const FullSync::Installed& installed) { on_installed(installed); });
  });
  return true;
}

void CrashRecovery::on_closed(const Session& session) {
  if (!copy_ || copy_->sender != session.id()) return;
  copy_->sender.reset();
  fail_copy("the connection was lost");
}

void CrashRecovery::on_installed(const FullSync::Installed& installed) {
  if (!recovery_ || !copy_) return;
  if (installed.data_lost) parts_.replication.discard_history();
  if (!installed.outcome) return fail_copy(installed.outcome.error().message());
  parts_.replication.on_recovered(copy_->data, installed.facts);
  parts_.sync.logger.notice(
      fmt::format("Recovered {} keys from replica {}", parts_.sync.keyspace.total_keys(), copy_->replica));
  has_copied_ = true;
  copy_.reset();
  recovery_->on_copy_installed(read_boot_clock());
  finish_if_done();
}

void CrashRecovery::fail_copy(std::string_view why) {
  if (!recovery_ || !copy_) return;
  parts_.sync.logger.warning(
      fmt::format("Could not copy the dataset of replica {}: {}", copy_->replica, why));
  Session* const sender = copy_->sender ? parts_.sessions.find(*copy_->sender) : nullptr;
  copy_.reset();
  recovery_->on_copy_failed(read_boot_clock());
  if (sender != nullptr && sender->peer() != nullptr) sender->peer()->close(false);
}

void CrashRecovery::on_cron() {
  if (!recovery_) return update_note();
  const MonoTime now = read_boot_clock();
  if (recovery_->is_copy_stalled(now))
    fail_copy(fmt::format("it has sent nothing for {} seconds", PrimaryRecovery::kCopyTimeout.count()));
  recovery_->on_tick(now);
  finish_if_done();
}

void CrashRecovery::finish_if_done() {
  if (!recovery_ || !recovery_->is_done()) return;
  // With `appendfsync always`, the AOF must protect the first write, which needs the base of the new data.
  const Settings& settings = parts_.sync.config.settings();
  if (has_copied_ && settings.appendfsync == AppendFsync::kAlways && parts_.append_only.is_being_replaced())
    return parts_.sync.loading.hold(Loading::Hold::kClients);
  constexpr std::string_view kAdvice =
      "A replica with later writes keeps a copy of them before it syncs; its log and DOCTOR name that file";
  if (const std::string newer = recovery_->newer_replica(); !newer.empty()) {
    parts_.sync.logger.warning(
        fmt::format("Serving without the later writes of replica {}, which could not be copied. {}", newer,
                    kAdvice));
  } else if (const std::size_t missing = recovery_->missing_replicas(); missing > 0) {
    parts_.sync.logger.warning(
        fmt::format("Serving without waiting any longer for {} replica(s). {}", missing, kAdvice));
  }
  recovery_.reset();
  keeps_note_ = true;
  update_note();
  parts_.sync.loading.hold(Loading::Hold::kNothing);
  std::exchange(done_, {})();
}

void CrashRecovery::fill(InfoFacts& facts) const {
  if (!recovery_) return;
  facts.crash_recovery = copy_ ? "copying" : recovery_->is_done() ? "writing-aof" : "waiting-for-replicas";
}

void CrashRecovery::fill(NodeCondition& node) const {
  if (recovery_) node.recovers_from = copy_ ? copy_->replica : "";
}

}  // namespace skein
