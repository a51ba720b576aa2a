// Tracks the RDB file that a full sync leaves on a node without persistence.
//
// Nothing ever updates that file, so serving it would bring back keys that were deleted long ago. Once the
// file is outdated, the node does not become or stay a primary with it, unless an operator promotes the node.
// A replica still loads the file, which may spare it a full sync. See src/persist/README.md#rdb-files.
#pragma once

#include <cstdint>
#include <optional>

namespace skein {

class Config;
class JobThread;
class Keyspace;
class Log;
class Replication;
class Snapshots;

class SyncFile {
 public:
  struct Parts {
    const Config& config;
    Log& log;
    const Keyspace& keyspace;
    Snapshots& snapshots;
    Replication& replication;
    JobThread& jobs;
  };
  explicit SyncFile(Parts parts) : parts_(parts) {}

  // Call this when the RDB file has been loaded, received or written. It lacks the last `missing` changes.
  void watch(std::uint64_t missing = 0);
  // Marks the file as outdated once the dataset has changed.
  void update() {
    if (changes_) check_changes();
  }

  // Returns whether startup loads the RDB file, and logs why if it does not.
  [[nodiscard]] bool admit_at_startup(bool as_replica);
  // Returns whether the dataset is still that of an outdated file.
  [[nodiscard]] bool has_outdated_data() const { return has_outdated_data_; }
  // Call this when the replica has synced, or an operator promotes it.
  void accept_data() { has_outdated_data_ = false; }
  // Empties the dataset if it is outdated. Call this when the node has become a primary.
  void on_promoted();

 private:
  [[nodiscard]] bool is_cache() const;
  void check_changes();

  Parts parts_;
  std::optional<std::uint64_t> changes_;  // The dataset's change count, while the data matches the file.
  bool has_outdated_data_ = false;
};

}  // namespace skein
