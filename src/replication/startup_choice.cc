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

PositionUse decide_position_use(const LoadedFile& file) {
  if (!file.is_whole) return PositionUse::kNone;
  return file.has_unsent_expiry && !file.as_replica ? std::min(file.position, PositionUse::kRank)
                                                    : file.position;
}

}  // namespace skein
