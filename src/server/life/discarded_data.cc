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

MissedWrites DiscardedData::before_full_sync(const RdbFacts& incoming) {
  const SyncOrigin origin{incoming.replication ? incoming.replication->former_id : ReplicationId{},
                          RecoveryPoints::parse(incoming.recovery_points)};
  if (!parts_.role.is_in_cluster() ||
      !parts_.role.cluster().node().is_discarded_by(parts_.replication.stamp(), origin))
    return MissedWrites::kNone;
  const Result<std::string> copy = may_use_disk() ? parts_.snapshots.keep_slots({}, is_all_in_rdb(), {})
                                                  : Result<std::string>(Error("this node has no data files"));
  const std::uint64_t keys = parts_.keyspace.total_keys();
  last_ = NodeCondition::DiscardedKeys{keys, copy ? *copy : "", copy ? "" : copy.error().message()};
  last_at_ = read_boot_clock();
  parts_.log.warning(fmt::format(
      "After a restart, this shard has continued from older data than this node has, so writes may be lost. "
      "A full sync is replacing this node's {} keys. {}",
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
