// A simulated host's AOF and RDB file. The product's choose_startup_source() decides which one is loaded.
#pragma once

#include <skein/replication/startup_choice.h>

#include <optional>

#include "dataset.h"

namespace skein::sim {

// With kNone, a full sync leaves no file either, as with `rdb-del-sync-files yes`.
enum class Persistence : std::uint8_t { kAofEverysec, kAofAlways, kSnapshots, kNone };

class DataFiles {
 public:
  struct Loaded {
    Dataset data;
    StartupSource source = StartupSource::kNothing;
  };

  void set_persistence(Persistence persistence) { persistence_ = persistence; }
  [[nodiscard]] Persistence persistence() const { return persistence_; }

  [[nodiscard]] Loaded load() const;

  // Makes the AOF durable. After a full sync, this also completes its rewrite.
  void fsync(const Dataset& data);
  // Returns what a host with an AOF would keep in a power loss.
  [[nodiscard]] const Dataset& fsynced() const {
    return aof_state_ == AofState::kReplaced && rdb_ ? *rdb_ : aof_;
  }
  void save_snapshot(const Dataset& data);
  // The received file becomes the RDB file, and the AOF is out of date until it is rewritten.
  void on_full_sync(const Dataset& data);
  [[nodiscard]] bool is_rewriting_aof() const { return uses_aof() && aof_state_ == AofState::kReplaced; }
  // The kernel still writes what a killed process has appended to its AOF.
  void on_killed(const Dataset& data);

  // These act on the files of a stopped process.
  void remove_aof() { aof_state_ = AofState::kMissing; }
  void replace_all(std::optional<Dataset> rdb);

 private:
  [[nodiscard]] bool uses_aof() const {
    return persistence_ == Persistence::kAofEverysec || persistence_ == Persistence::kAofAlways;
  }

  Persistence persistence_ = Persistence::kAofEverysec;
  Dataset aof_;
  AofState aof_state_ = AofState::kMissing;
  std::optional<Dataset> rdb_;
};

}  // namespace skein::sim
