// Keeps kept copies from causing an outage by filling the disk.
#pragma once

namespace skein {

class AppendOnly;
class Log;
class Snapshots;
struct Settings;

class CopySpace {
 public:
  struct Parts {
    const Settings& settings;
    Log& log;
    Snapshots& snapshots;
    AppendOnly& append_only;
  };
  explicit CopySpace(Parts parts) : parts_(parts) {}

  // Returns whether the free space is twice the size of the data files, which is enough to replace them and
  // then to save or rewrite them.
  [[nodiscard]] bool has_space_for_tail() const;
  // Deletes the copies of tails if space is short. Call it periodically and after making a copy.
  void update();
  // Implements ReplicationOwner::copies_fill_disk.
  [[nodiscard]] bool fills_disk() const { return has_copies_ && is_disk_full(); }

 private:
  [[nodiscard]] bool is_disk_full() const;

  Parts parts_;
  // After the last copy is deleted, this stays set until the failed save or rewrite has been repeated.
  bool has_copies_ = false;
};

}  // namespace skein
