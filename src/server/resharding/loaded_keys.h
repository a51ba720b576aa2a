// Keeps a copy of the keys that this node loaded at startup, before it deletes them because another shard
// owns their slots. That shard may have lost them, or the file may be a backup from before the slots moved.
#pragma once

#include <optional>
#include <string>

#include <skein/base/time.h>
#include <skein/cluster/topology/slot_bitmap.h>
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
  // Keeps a copy of the loaded keys of these slots, and logs it. Returns false if that has failed now or in
  // the last few seconds.
  bool keep(const SlotBitmap& slots);

 private:
  Parts parts_;
  SlotBitmap unkept_;
  std::optional<FileStamp> rdb_;
  bool has_loaded_any_ = false;
  MonoTime retry_at_{};
};

}  // namespace skein
