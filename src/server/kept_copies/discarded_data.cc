#include "discarded_data.h"

#include <utility>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/cluster/topology/slot_ranges.h>
#include <skein/disk/file_stamp.h>
#include <skein/server/append_only/append_only.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/log/log.h>
#include <skein/server/replication/replication.h>
#include <skein/server/snapshots/snapshots.h>

#include "copy_space.h"
#include "roles/role.h"
#include "startup/loaded_files.h"
#include "startup/sync_file.h"

namespace skein {

namespace {

IncomingData describe_sync(const ReceivedSync& sync) {
  return {.position =
              DatasetPosition::of(DataStamp{sync.id, sync.offset, sync.offset}, sync.facts.known_ancestors()),
          .keys = sync.keys,
          .recoveries = RecoveryPoints::parse(sync.facts.recovery_points)};
}

std::string describe_loss(CopyKind kind, const OutgoingData& own) {
  if (kind == CopyKind::kTail && own.position.id.is_none())
    return "this node had data without a replication history, which its primary may never have had";
  if (kind == CopyKind::kTail)
    return "the former primary had not replicated its last writes before the failover";
  if (kind == CopyKind::kPlacedFile)
    return "this node has loaded a restored file, but its primary's data takes precedence";
  return "the primary has continued from older data than this node had, or from unrelated data";
}

void set_outcome_of_copy(NodeCondition::DiscardedKeys& loss, const Result<std::string>& copy) {
  loss.copy = copy ? *copy : "";
  loss.error = copy ? "" : copy.error().message();
}

}  // namespace

std::optional<CopyKind> copy_kind_for(Replacement replacement) {
  switch (replacement) {
    case Replacement::kTail: return CopyKind::kTail;
    case Replacement::kLastCopy: return CopyKind::kLastCopy;
    case Replacement::kPlacedFile: return CopyKind::kPlacedFile;
    case Replacement::kNoCopy: break;
  }
  return std::nullopt;
}

bool DiscardedData::may_use_disk() const {
  const Settings& settings = parts_.settings;
  if (settings.appendonly) return true;
  const bool keeps_sync_files =
      settings.repl_diskless_load != DisklessLoad::kSwapdb && !settings.rdb_del_sync_files;
  return !settings.dbfilename.empty() && (!settings.save.empty() || keeps_sync_files);
}

bool DiscardedData::keeps_copy_if_demoted() const {
  return !parts_.role.is_in_cluster() && parts_.replication.dataset().loaded_position() && may_use_disk();
}

bool DiscardedData::is_all_in_rdb() const {
  if (parts_.keyspace.context().unsaved.count() > 0) return false;
  // Data that was loaded from the AOF counts as saved, although the RDB file may be much older.
  if (parts_.loaded_files.is_from_aof() && parts_.snapshots.completed_saves() == 0) return false;
  const auto file = FileStamp::of(parts_.snapshots.path());
  return file && file == parts_.snapshots.dumps().last();
}

bool DiscardedData::is_outdated_cache() const { return parts_.sync_file.has_outdated_data(); }

OutgoingData DiscardedData::describe_own_data() const {
  OutgoingData own{.position = parts_.replication.dataset().outgoing_position(),
                   .keys = parts_.keyspace.total_keys(),
                   .is_placed_file = parts_.loaded_files.is_placed(),
                   .is_from_stopped_primary = parts_.loaded_files.is_from_stopped_primary(),
                   .is_from_replica_start = parts_.loaded_files.is_from_replica_start()};
  own.is_outdated_cache = is_outdated_cache();
  if (!parts_.role.is_in_cluster()) return own;
  ClusterNode& node = parts_.role.cluster().node();
  // Another shard serves the keys that a slot migration has left here. They are no longer hidden if this node
  // is joining that shard.
  const SlotBitmap migrated = node.migrator().slot_access().hidden | node.migrator().marks().leftovers;
  if (!own.is_placed_file)
    migrated.for_each([&](Slot slot) { own.keys -= parts_.keyspace.db(0).count_in_slot(slot); });
  own.recoveries = node.recovery.recovery_points();
  own.is_held_elsewhere = node.recovery.is_data_held_elsewhere();
  return own;
}

std::optional<DiscardedData::Plan> DiscardedData::make_plan(const IncomingData& incoming) const {
  const OutgoingData own = describe_own_data();
  const auto kind = copy_kind_for(decide_replacement(own, incoming));
  if (!kind) return std::nullopt;
  return plan_copy(*kind, {own.keys, "", "", describe_loss(*kind, own)});
}

DiscardedData::Plan DiscardedData::plan_copy(CopyKind kind, NodeCondition::DiscardedKeys loss) const {
  Plan plan{kind, Source::kNone, std::move(loss)};
  if (kind == CopyKind::kTail && !parts_.space.has_space_for_tail()) {
    plan.loss.error = "disk space is short";
  } else if (is_all_in_rdb()) {
    plan.source = Source::kRdb;
  } else if (parts_.append_only.has_all_data()) {
    plan.source = Source::kAof;
  } else if (kind == CopyKind::kTail) {
    plan.loss.error = "the last writes were only in memory";
  } else if (may_use_disk()) {
    plan.source = Source::kSnapshot;
  } else {
    plan.loss.error = "this node has no data files";
  }
  return plan;
}

bool DiscardedData::plan_replacement(const ReceivedSync& sync) {
  plan_ = sync.is_in_keyspace ? std::nullopt : make_plan(describe_sync(sync));
  return plan_ && plan_->source == Source::kSnapshot;
}

// The replica's data continues the primary's, so no write is lost. But an operator may have killed the
// primary to undo a deletion, and then its files are the only copy of those keys.
bool DiscardedData::plan_recovery(const ReceivedSync& sync) {
  plan_.reset();
  const std::uint64_t keys = parts_.keyspace.total_keys();
  if (sync.is_in_keyspace || keys <= sync.keys) return false;
  plan_ = plan_copy(
      CopyKind::kLastCopy,
      {keys, "", "",
       fmt::format("after a crash, this primary has copied a replica's later data, which has only {} keys",
                   sync.keys)});
  plan_->is_for_recovery = true;
  return plan_->source == Source::kSnapshot;
}

Result<std::string> DiscardedData::copy_as_rdb(const Plan& plan, const std::string& snapshot) {
  if (plan.kind == CopyKind::kTail) {
    auto linked = parts_.snapshots.keep_dump(plan.kind);
    if (linked && linked->empty()) return Error("the RDB file is not a regular file");
    return linked;
  }
  if (!snapshot.empty()) {
    if (auto kept = parts_.snapshots.keep_file(snapshot, plan.kind)) return kept;
  }
  return parts_.snapshots.keep_slots({}, plan.source == Source::kRdb, {}, plan.kind);
}

Result<void> DiscardedData::keep_old_data(const std::string& snapshot) {
  if (!plan_) return {};
  Plan& plan = *plan_;
  if (plan.source == Source::kRdb || plan.source == Source::kSnapshot)
    set_outcome_of_copy(plan.loss, copy_as_rdb(plan, snapshot));
  // Without a complete copy, keep whatever the files have. That needs no free disk space.
  const bool lacks_copy = plan.kind != CopyKind::kTail && !plan.loss.error.empty();
  plan.keeps_aof = plan.source == Source::kAof || lacks_copy;
  // Clients may have deleted some of a placed file's keys, so a snapshot is no substitute for it.
  if (!lacks_copy && !(plan.kind == CopyKind::kPlacedFile && parts_.loaded_files.is_rdb_in_place()))
    return {};
  const auto linked = parts_.snapshots.keep_dump(plan.kind);
  return linked ? Result<void>() : linked.error();
}

void DiscardedData::before_new_data(DataReplacement by) {
  std::optional<Plan> plan = std::exchange(plan_, std::nullopt);
  if (plan && plan->keeps_aof) by.aof_copy = plan->kind;
  const std::vector<std::string> earlier = parts_.append_only.aof_status().kept;
  parts_.append_only.before_new_data(by);
  if (plan && plan->source == Source::kAof) {
    const std::vector<std::string> kept = parts_.append_only.aof_status().kept;
    set_outcome_of_copy(plan->loss,
                        kept.empty() || kept == earlier
                            ? Result<std::string>(Error("the AOF could not be linked; see the log"))
                            : kept.back());
  }
  if (plan) announce(*plan);
  parts_.loaded_files.on_replaced();
}

// A partial resync discards no write, but it undoes a restore by replaying the writes since the backup.
void DiscardedData::before_partial_resync() {
  if (auto plan = make_plan({.position = parts_.replication.dataset().outgoing_position(),
                             .keys = parts_.keyspace.total_keys()})) {
    // The AOF cannot be linked, because the stream will be appended to it.
    set_outcome_of_copy(plan->loss, copy_as_rdb(*plan, ""));
    announce(*plan);
  }
  parts_.loaded_files.adopt();
}

void DiscardedData::announce(const Plan& plan) {
  const auto& [keys, copy, error, cause] = plan.loss;
  std::string line =
      fmt::format("A sync is replacing this node's {} keys, and writes may be lost: {}. {}", keys, cause,
                  copy.empty() ? "No complete copy is kept: " + error : "A copy is kept as " + copy);
  if (plan.kind == CopyKind::kPlacedFile) line += fmt::format(". To finish the restore, {}", kFinishRestore);
  if (plan.is_for_recovery && !copy.empty()) {
    line +=
        ". If the keys were deleted on purpose or have expired, delete the copy. To return to it, stop the server "
        "with SHUTDOWN NOSAVE, and restore the copy as a backup, which discards the recovered writes";
  }
  plan.kind == CopyKind::kTail ? parts_.log.notice(line) : parts_.log.warning(line);
  record(plan.kind, plan.loss);
}

void DiscardedData::record(CopyKind kind, NodeCondition::DiscardedKeys loss) {
  parts_.space.update();
  // DOCTOR recognizes the copy of a placed file by its name.
  if (kind_of_copy(loss.copy) == CopyKind::kPlacedFile) return;
  (kind == CopyKind::kTail ? tail_ : last_copy_) = Report{std::move(loss), read_boot_clock()};
}

void DiscardedData::fill(NodeCondition& node) const {
  const auto is_current = [](const Report& report) {
    const std::string& copy = report.loss.copy;
    if (copy.empty()) return read_boot_clock() - report.at < std::chrono::hours{24};
    return FileStamp::of(copy) || FileStamp::of(copy + ".manifest");
  };
  if (last_copy_ && is_current(*last_copy_)) node.discarded = last_copy_->loss;
  if (tail_ && is_current(*tail_)) node.discarded_tail = tail_->loss;
}

}  // namespace skein
