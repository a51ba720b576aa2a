// Tracks the RDB file that a full sync leaves on a cluster node without persistence.
//
// Nothing ever updates that file. Redis serves it only if the node restarts as a primary, but a recovery or a
// shutdown handover would promote it in more cases, and so bring back keys that were deleted long ago. The
// save record tells the next process where the file came from, and whether it is outdated.
#pragma once

#include <cstdint>
#include <optional>

namespace skein {

class Config;
class Keyspace;
class Log;
class Role;
class Snapshots;

class SyncFile {
 public:
  struct Parts {
    const Config& config;
    Log& log;
    const Keyspace& keyspace;
    const Role& role;
    const Snapshots& snapshots;
  };
  explicit SyncFile(Parts parts) : parts_(parts) {}

  // Call this when the RDB file has the current data, because it has been loaded or received.
  void watch();
  // Marks the file as outdated once the dataset has changed.
  void update() {
    if (changes_) check_changes();
  }
  // Deletes an outdated file if this node is a primary only because its own primary was stopped just before.
  // Call this only with asynchronous replication.
  void before_exit();
  [[nodiscard]] bool is_outdated() const;

  // These hold StartupRank::yields_to_empty_primary until the node has synced or has been promoted.
  void yield_to_empty_primary();
  void stop_yielding() { yields_ = false; }
  [[nodiscard]] bool yields_to_empty_primary() const { return yields_; }

 private:
  [[nodiscard]] bool is_cache() const;
  void check_changes();

  Parts parts_;
  std::optional<std::uint64_t> changes_;  // The dataset's change count, while the data matches the file.
  bool yields_ = false;
};

}  // namespace skein
