#include "loaded_files.h"

#include <algorithm>
#include <filesystem>
#include <sstream>
#include <utility>

#include <fmt/format.h>

#include <skein/disk/dump_target.h>
#include <skein/disk/save_record.h>
#include <skein/persist/rdb_writer.h>
#include <skein/server/append_only/append_only.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/replication/replication.h>
#include <skein/server/snapshots/snapshots.h>

#include "roles/role.h"

namespace skein {

namespace {

// The state that one process leaves to the next. After a crash, only `is_placed` and `note` can be set.
struct FilesState {
  bool is_placed = false;  // The data is still that of a placed file, even if it has been saved again.
  bool was_primary = false;
  AppendOnly::Extent aof{};
  ReplicaNote note{};  // Release 0.4.0 drops it, so it cannot be outdated after a downgrade.

  static FilesState read(const std::string& path) {
    FilesState state;
    std::string id;
    std::istringstream(read_save_record(path)) >> state.is_placed >> state.was_primary >> state.aof.first >>
        state.aof.second >> id >> state.note.replicas;
    state.note.id = ReplicationId::parse(id).value_or(ReplicationId{});
    return state;
  }
  void write(const std::string& path) const {
    write_save_record(path, fmt::format("{:d} {:d} {} {} {} {}", is_placed, was_primary, aof.first,
                                        aof.second, note.id.view(), note.replicas));
  }
};

}  // namespace

std::string LoadedFiles::state_path() const {
  return fmt::format("{}.{}", parts_.snapshots.path(), parts_.settings.appendfilename);
}

// A standalone server without persistence must leave nothing in its working directory.
bool LoadedFiles::needs_records() const {
  return !parts_.settings.save.empty() || parts_.settings.appendonly || parts_.role.is_in_cluster() || rdb_;
}

// Skein 0.4.0 and earlier rewrite the state record at each start, with at most four fields.
bool LoadedFiles::has_older_release_run() const {
  const std::string state = read_save_record(state_path());
  return !state.empty() && std::ranges::count(state, ' ') < 4;
}

bool LoadedFiles::has_changed() const {
  return changes_at_load_ && changes_at_load_ != parts_.keyspace.context().unsaved.total();
}

bool LoadedFiles::is_rdb_in_place() const {
  return rdb_ && parts_.snapshots.completed_saves() == 0 && rdb_ == FileStamp::of(parts_.snapshots.path());
}

void LoadedFiles::before_rdb_loads() {
  const std::string path = parts_.snapshots.path();
  rdb_ = FileStamp::of(path);
  const FilesState state = FilesState::read(state_path());
  // An operator who removes the AOF wants to return to the RDB file, even if this server has written it.
  const bool replaces_aof = parts_.settings.appendonly && parts_.append_only.extent() < state.aof;
  is_placed_ =
      parts_.snapshots.dumps().origin_of(path) == DumpOrigin::kPlaced || state.is_placed || replaces_aof;
  // A cluster primary whose directory has no trace of this file may have been restored onto a new volume.
  is_in_new_directory_ = !is_placed_ && parts_.role.is_in_cluster() && !parts_.role.is_replica() &&
                         read_save_record(path).empty() && !DumpTarget(path).is_marked(path);
  is_placed_ = is_placed_ || is_in_new_directory_;
}

std::string LoadedFiles::ancestry_path() const {
  return (std::filesystem::path(parts_.settings.dir) / parts_.settings.appenddirname /
          parts_.settings.appendfilename)
      .string();
}

// The record lists each earlier ID with its end, and then the present ID.
void LoadedFiles::record_ancestry() {
  const History& history = parts_.replication.dataset().history();
  if (recorded_id_ == history.id || history.ancestry.empty()) return;
  recorded_id_ = history.id;
  std::string text;
  for (const auto& [id, until, ended_by_promotion] : history.ancestry)
    text += fmt::format("{} {} {:d} ", id.view(), until.value, ended_by_promotion);
  write_save_record(ancestry_path(), text + history.id.str());
}

RdbFacts LoadedFiles::with_recorded_ancestry(RdbFacts facts) const {
  std::istringstream record(read_save_record(ancestry_path()));
  std::vector<DatasetPosition::Ancestor> ancestry;
  for (std::string id; facts.position() && record >> id;) {
    if (id == facts.position()->id.view()) {
      facts.ancestry = std::move(ancestry);
      break;
    }
    DatasetPosition::Ancestor& ancestor = ancestry.emplace_back();
    ancestor.id = ReplicationId::parse(id).value_or(ReplicationId{});
    record >> ancestor.until.value >> ancestor.ended_by_promotion;
  }
  return facts;
}

// A longer AOF is no sign of a restore, because Redis or an older release may have appended to it.
void LoadedFiles::on_aof_loaded(bool was_edited) {
  const FilesState state = FilesState::read(state_path());
  is_from_aof_ = true;
  is_placed_ = was_edited || state.is_placed || parts_.append_only.extent() < state.aof;
}

void LoadedFiles::on_loaded() {
  changes_at_load_ = parts_.keyspace.context().unsaved.total();
  // Redis and Skein before 0.2.0 leave no trace of their own files, which have no version.
  if (is_in_new_directory_ && !VersionedId::decode(parts_.replication.dataset().stamp().id))
    is_placed_ = false;
  is_from_stopped_primary_ = needs_records() && FilesState::read(state_path()).was_primary;
  is_from_replica_start_ =
      (parts_.role.is_replica() || !parts_.settings.replicaof.host.empty()) && !is_from_stopped_primary_;
  if (!needs_records() && !has_older_release_run()) return;
  note_ = FilesState::read(state_path()).note;
  FilesState{.is_placed = is_placed_, .note = note_}.write(state_path());
  if (!parts_.settings.dbfilename.empty()) DumpOrigins::start_record(parts_.snapshots.path());
}

void LoadedFiles::adopt() {
  is_from_stopped_primary_ = false;
  if (std::exchange(is_placed_, false)) {
    const std::string path = parts_.snapshots.path();
    if (is_rdb_in_place() && parts_.snapshots.dumps().origin_of(path) == DumpOrigin::kOwn)
      parts_.snapshots.dumps().record(path, DumpOrigin::kOwn);
    FilesState{.note = note_}.write(state_path());
  }
  rdb_.reset();
}

void LoadedFiles::on_replaced() {
  is_from_aof_ = false;
  adopt();
}

// Returns whether a replica has this primary's data, and no open recovery can still undo that.
bool LoadedFiles::has_spread() const {
  Replication& replication = parts_.replication;
  if (parts_.role.is_replica() || replication.replicas().count() <= replication.replicas_syncing())
    return false;
  if (!parts_.role.is_in_cluster()) return true;
  const auto& grant = parts_.role.cluster().node().recovery.id_grant();
  return grant && !grant->is_deferred;
}

void LoadedFiles::on_cron() {
  if (!is_placed_ || !changes_at_load_) return;
  // Once the files have later writes too, they are no longer the operator's.
  if (has_spread() ||
      (has_changed() && (parts_.settings.appendonly || parts_.snapshots.completed_saves() > 0)))
    adopt();
}

void LoadedFiles::set_replica_note(const ReplicaNote& note) {
  note_ = note;
  FilesState{.is_placed = is_placed_, .note = note_}.write(state_path());
}

void LoadedFiles::on_shutdown(bool keeps_replica_note) {
  if (!changes_at_load_ || !needs_records()) return;
  on_cron();
  FilesState{.is_placed = is_placed_,
             .was_primary = !parts_.role.is_replica() || is_from_stopped_primary(),
             .aof = parts_.append_only.extent(),
             .note = keeps_replica_note ? note_ : ReplicaNote{}}
      .write(state_path());
}

}  // namespace skein
