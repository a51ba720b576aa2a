#include "discarded_data.h"

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/disk/file_stamp.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/log/log.h>
#include <skein/server/replication/replication.h>
#include <skein/server/snapshots/snapshots.h>

#include "role.h"

namespace skein {

// Returns false if the operator has configured this node to leave no data on its disk, even after a full
// sync.
bool DiscardedData::may_use_disk() const {
  const Settings& settings = parts_.config.settings();
  if (settings.appendonly) return true;
  const bool keeps_sync_files =
      settings.repl_diskless_load != DisklessLoad::kSwapdb && !settings.rdb_del_sync_files;
  return !settings.dbfilename.empty() && (!settings.save.empty() || keeps_sync_files);
}

bool DiscardedData::is_all_in_rdb() const {
  const auto file = FileStamp::of(parts_.snapshots.path());
  return !parts_.config->appendonly && parts_.keyspace.context().unsaved.count() == 0 && file &&
         file == parts_.snapshots.dumps().last();
}

bool DiscardedData::keeps_copy_if_demoted() const {
  return parts_.replication.is_restarted_primary() && may_use_disk();
}

bool DiscardedData::loses_writes(const RdbFacts& incoming) const {
  const auto position = incoming.replication.value_or(RdbFacts::Replication{});
  const SyncOrigin origin{position.id, position.former_id, RecoveryPoints::parse(incoming.recovery_points)};
  Replication& own = parts_.replication;
  if (parts_.role.is_in_cluster())
    return parts_.role.cluster().node().is_discarded_by(own.without_loaded_pings(own.stamp()), origin);
  // After an ordinary failover, the new primary continues this server's replication ID.
  return own.is_restarted_primary() && own.has_changed_since_load() && origin.former_id != own.history().id;
}

bool DiscardedData::needs_snapshot(const RdbFacts& incoming) const {
  return loses_writes(incoming) && may_use_disk() && !is_all_in_rdb();
}

Result<std::string> DiscardedData::make_copy(const std::string& snapshot) {
  if (!may_use_disk()) return Error("this node has no data files");
  if (!snapshot.empty()) {
    if (auto kept = parts_.snapshots.keep_file(snapshot)) return kept;
  }
  return parts_.snapshots.keep_slots({}, is_all_in_rdb(), {});
}

MissedWrites DiscardedData::before_full_sync(const RdbFacts& incoming, const std::string& snapshot) {
  if (!loses_writes(incoming)) return MissedWrites::kNone;
  const Result<std::string> copy = make_copy(snapshot);
  const std::uint64_t keys = parts_.keyspace.total_keys();
  const std::string_view cause =
      parts_.role.is_in_cluster()
          ? "this shard has continued from older data than this node had"
          : "this server has accepted writes as a primary that its new primary may lack";
  last_ = NodeCondition::DiscardedKeys{keys, copy ? *copy : "", copy ? "" : copy.error().message(),
                                       std::string(cause)};
  last_at_ = read_boot_clock();
  parts_.log.warning(fmt::format(
      "After a restart, {}, so writes may be lost. A full sync is replacing this node's {} keys. {}", cause,
      keys, copy ? "A copy is kept as " + *copy : "They could not be copied: " + copy.error().message()));
  return copy ? MissedWrites::kCopied : MissedWrites::kNotCopied;
}

std::optional<NodeCondition::DiscardedKeys> DiscardedData::condition() const {
  if (!last_) return std::nullopt;
  const bool is_current = last_->copy.empty() ? read_boot_clock() - last_at_ < std::chrono::hours{24}
                                              : FileStamp::of(last_->copy).has_value();
  return is_current ? last_ : std::nullopt;
}

}  // namespace skein
