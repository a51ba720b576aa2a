#include "data_files.h"

#include <utility>

namespace skein::sim {

DataFiles::Loaded DataFiles::load() const {
  const StartupSource source = choose_startup_source({.appendonly = uses_aof(),
                                                      .aof = aof_state_,
                                                      .has_rdb = rdb_.has_value(),
                                                      .rdb_is_later = aof_state_ == AofState::kReplaced});
  if (source == StartupSource::kNothing) return {{}, source};
  return {source == StartupSource::kAof ? aof_ : *rdb_, source};
}

void DataFiles::fsync(const Dataset& data) {
  if (!data.is_at_position_of(aof_)) aof_ = data.to_file();
  aof_.ids().ancestry.clear();  // Only RDB files record it.
  aof_state_ = AofState::kCurrent;
}

void DataFiles::save_snapshot(const Dataset& data) {
  if (persistence_ != Persistence::kNone && !(rdb_ && data.is_at_position_of(*rdb_))) rdb_ = data.to_file();
}

void DataFiles::on_full_sync(const Dataset& data) {
  rdb_.reset();
  save_snapshot(data);
  aof_state_ = AofState::kReplaced;
}

void DataFiles::on_killed(const Dataset& data) {
  if (aof_state_ == AofState::kCurrent) fsync(data);
}

void DataFiles::replace_all(std::optional<Dataset> rdb) {
  remove_aof();
  rdb_ = std::move(rdb);
}

}  // namespace skein::sim
