// Tracks the RDB file that a full sync leaves on a cluster node without persistence.
//
// Nothing ever updates that file. Redis serves it only if the node restarts as a primary, but a recovery or a
// shutdown handover would promote it in more cases, and so bring back keys that were deleted long ago. A
// marker next to the file tells the next process where the file came from, and whether it is outdated.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <skein/disk/file_stamp.h>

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

  // Call this when the RDB file has been loaded at startup.
  void on_loaded();
  // Call this when a full sync has replaced the RDB file.
  void on_received();
  // Marks the file as outdated once the dataset has changed.
  void update() {
    if (file_ && !is_outdated_) check_changes();
  }
  // Deletes an outdated file if this node is a primary only because its own primary was stopped just before.
  // Call this only with asynchronous replication.
  void before_exit();
  [[nodiscard]] bool is_outdated() const { return is_outdated_; }

  // These hold StartupRank::yields_to_empty_primary until the node has synced or has been promoted.
  void yield_to_empty_primary();
  void stop_yielding() { yields_ = false; }
  [[nodiscard]] bool yields_to_empty_primary() const { return yields_; }

 private:
  [[nodiscard]] bool is_cache() const;
  [[nodiscard]] bool is_in_place() const;
  [[nodiscard]] std::string marker_path() const;
  void check_changes();
  void write_marker() const;

  Parts parts_;
  std::optional<FileStamp> file_;
  std::uint64_t changes_ = 0;  // The dataset's change count while it matches the file.
  bool is_outdated_ = false;
  bool yields_ = false;
};

}  // namespace skein
