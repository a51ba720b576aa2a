#include <skein/replication/startup_choice.h>

#include <algorithm>

namespace skein {

StartupSource choose_startup_source(const StartupFiles& files) {
  // Without an AOF, the operator may have just enabled appendonly.
  if (!files.appendonly || files.aof == AofState::kMissing)
    return files.has_rdb ? StartupSource::kRdb : StartupSource::kNothing;
  if (files.aof == AofState::kCurrent) return StartupSource::kAof;
  if (files.has_rdb && files.rdb_is_later) return StartupSource::kRdb;
  // An abandoned AOF is an earlier state of the server's data, but a replaced one need not be.
  return files.aof == AofState::kAbandoned ? StartupSource::kAof : StartupSource::kNothing;
}

StartupRank decide_startup_rank(const LoadedFile& file) {
  PositionUse position = file.is_whole ? file.position : PositionUse::kNone;
  if (file.has_unsent_expiry && !file.as_replica) position = std::min(position, PositionUse::kRank);
  return {.position = position,
          .yields_to_empty_primary = file.as_replica && file.is_outdated_sync_file && !file.has_persistence};
}

}  // namespace skein
