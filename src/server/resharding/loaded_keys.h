// Keeps a copy of keys that this node deletes because another shard owns their slots, unless that shard is
// known to have them. That is unknown for keys that were loaded at startup, because the file may be a backup
// from before the slots moved, and for slots that were taken without a migration.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include <skein/base/backoff.h>
#include <skein/base/copy_kind.h>
#include <skein/cluster/topology/slot_ranges.h>
#include <skein/disk/file_stamp.h>

namespace skein {

class DiscardedData;
class Keyspace;
class LoadedFiles;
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
    const LoadedFiles& files;
    DiscardedData& discarded;
  };
  explicit LoadedKeys(Parts parts) : parts_(parts) {}

  // Records which slots have keys after loading. `rdb_path` is the loaded RDB file, or empty if the AOF was
  // loaded.
  void on_loaded(const std::string& rdb_path);
  void on_slots_taken(const std::vector<Slot>& slots);
  // Returns whether a restart would bring back some of this node's keys.
  [[nodiscard]] bool has_data_on_disk() const;
  // Backs up the loaded keys of a slot that this node no longer owns. Call it before deleting the slot's
  // keys.
  void before_slot_is_emptied(Slot slot);
  // Allows the keys in `slots` to be deleted without a backup copy. Call it when another node is known to
  // have the slots' current keys.
  void release(const SlotBitmap& slots);
  void release_all() { unkept_ = {}; }
  // Writes a backup copy of the loaded keys in `slots`, and logs the copy's path. Returns false if the write
  // fails or the backoff after a failure has not elapsed. The caller must then hide the keys instead of
  // deleting them, and call again later.
  bool keep(const SlotBitmap& slots);

  // Writes the backup copies that are buffered in memory to disk. After a failure, `on_cron` retries with
  // backoff.
  void write_buffered();
  void on_cron(MonoTime now) {
    if (now >= backoff_.retry_at()) write_buffered();
  }
  // Returns true if some deleted keys exist only in a copy that is buffered in memory, so that exiting would
  // lose them.
  [[nodiscard]] bool has_only_copy() const { return !buffered_.empty() && !is_rdb_unchanged(); }
  // If a backup copy could not be written and is still needed, returns the write error. Otherwise returns an
  // empty string.
  [[nodiscard]] std::string error() const {
    return error_.empty() || (buffered_.empty() && (failed_ & unkept_).empty()) ? "" : error_;
  }

 private:
  struct Copy {
    std::vector<Slot> slots;
    std::size_t keys = 0;
    std::optional<CopyKind> kind;  // Unset if no copy is needed.
    std::string description;
    // The serialized keys of a buffered copy. Empty if the keys are still in the keyspace.
    std::vector<std::string> encoded;
  };

  [[nodiscard]] Copy plan_copy(const SlotBitmap& slots) const;
  [[nodiscard]] bool is_rdb_unchanged() const;
  bool write(const Copy& copy);
  // Serializes the loaded keys in `slots` into memory, so that they can be deleted before their copy is on
  // disk.
  void buffer(const SlotBitmap& slots);

  Parts parts_;
  SlotBitmap unkept_;
  std::optional<FileStamp> rdb_;
  bool has_loaded_any_ = false;
  // The copies that are not on disk yet. Their size is bounded, because no slot is buffered twice.
  std::deque<Copy> buffered_;
  SlotBitmap failed_;  // The last call of `keep` failed for these slots.
  std::string error_;
  Backoff backoff_{seconds{1}, seconds{5}};
};

}  // namespace skein
