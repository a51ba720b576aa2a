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
class Snapshots;

class LoadedKeys {
 public:
  struct Parts {
    Log& log;
    const Keyspace& keyspace;
    Snapshots& snapshots;
  };
  explicit LoadedKeys(Parts parts) : parts_(parts) {}

  // Records the slots that have keys now. `rdb_path` is empty if they came from the AOF.
  void on_loaded(const std::string& rdb_path);
  [[nodiscard]] bool has_loaded_any() const { return has_loaded_any_; }
  // Returns the slots whose keys must not be deleted before `keep` has succeeded for them.
  [[nodiscard]] const SlotBitmap& unkept() const { return unkept_; }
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
