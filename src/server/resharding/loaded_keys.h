// Keeps a copy of the keys that this node loaded at startup, before it deletes them because another shard
// owns their slots. That shard may have lost them, or the file may be a backup from before the slots moved.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include <skein/base/backoff.h>
#include <skein/cluster/topology/slot_ranges.h>
#include <skein/disk/file_stamp.h>

namespace skein {

class Keyspace;
class Log;
class Role;
class Snapshots;
struct Settings;

class LoadedKeys {
 public:
  struct Parts {
    const Settings& settings;
    Log& log;
    const Role& role;
    const Keyspace& keyspace;
    Snapshots& snapshots;
  };
  explicit LoadedKeys(Parts parts) : parts_(parts) {}

  // Records the slots that have keys now. `rdb_path` is empty if they came from the AOF.
  void on_loaded(const std::string& rdb_path);
  // Returns whether a restart would bring back some of this node's keys.
  [[nodiscard]] bool has_data_on_disk() const;
  // Must be called before the cluster deletes the keys of a slot that it has lost.
  void before_slot_is_emptied(Slot slot);
  // Records that these slots need no copy, because another node is known to have their current keys.
  void release(const SlotBitmap& slots);
  void release_all() { unkept_ = {}; }
  // Keeps a copy of the loaded keys of these slots, and logs it. Returns false if that has failed, or if it
  // is too early for a retry. The caller must then hide the keys and call again.
  bool keep(const SlotBitmap& slots);

  // Writes the copies that wait in memory. The cron retries that with backoff.
  void write_buffered();
  void on_cron(MonoTime now) {
    if (now >= backoff_.retry_at()) write_buffered();
  }
  // Returns whether an exit would lose a copy that waits in memory.
  [[nodiscard]] bool has_only_copy() const { return !buffered_.empty() && !is_rdb_unchanged(); }
  // Returns why a copy is still unwritten, or an empty string.
  [[nodiscard]] std::string error() const {
    return buffered_.empty() && (failed_ & unkept_).empty() ? "" : error_;
  }

 private:
  struct Copy {
    std::vector<Slot> slots;
    std::size_t keys = 0;
    std::string description;
    std::vector<std::string> encoded;  // It is empty while the keys are in the keyspace.
  };

  [[nodiscard]] Copy plan_copy(const SlotBitmap& slots) const;
  [[nodiscard]] bool is_rdb_unchanged() const;
  bool write(const Copy& copy);
  // Encodes the copy in memory, for keys whose deletion cannot wait for the disk.
  void buffer(const SlotBitmap& slots);

  Parts parts_;
  SlotBitmap unkept_;
  std::optional<FileStamp> rdb_;
  bool has_loaded_any_ = false;
  std::deque<Copy> buffered_;  // No slot is buffered twice, which limits the memory.
  SlotBitmap failed_;          // The last call of `keep` failed for these slots.
  std::string error_;
  Backoff backoff_{seconds{1}, seconds{5}};
};

}  // namespace skein
