// Decides whether an RDB file may be overwritten or must first be kept under another name
// (skein/disk/kept_copies.h). A file that this server neither wrote nor loaded is kept, because it may be the
// only copy of its data.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <skein/base/result.h>
#include <skein/base/time.h>
#include <skein/disk/file_stamp.h>

namespace skein {

// Describes the dataset from a full sync that replaces this node's data.
struct NewDataSet {
  std::uint64_t keys = 0;
  bool has_ours = false;  // The new dataset continues the replication history of the old one.
};

enum class OldDump : std::uint8_t { kReplaceable, kForeign, kHasMoreKeys };

class DumpKeeper {
 public:
  // Records that this server has just written or loaded the file at `path`.
  void note(const std::string& path, std::optional<std::uint64_t> keys);
  // Records a file that a previous run of this server wrote or loaded.
  void note(const FileStamp& file) { add({file, std::nullopt}); }
  // Returns the most recently recorded file.
  [[nodiscard]] std::optional<FileStamp> last() const;

  // Decides whether a normal save may overwrite the file at `path`.
  [[nodiscard]] OldDump check(const std::string& path) const;
  // Decides whether a full sync may overwrite the file at `path`. `keys` is the number of keys now in memory.
  [[nodiscard]] OldDump check(const std::string& path, std::uint64_t keys, const NewDataSet& by) const;

  // Makes a backup copy of the file at `path` if this server neither wrote nor loaded the file. Call this
  // function just before a save overwrites the file. It is safe to call in a child process.
  Result<void> make_room(const std::string& path) const;

 private:
  struct Known {
    FileStamp file;
    std::optional<std::uint64_t> keys;
  };
  void add(const Known& known);
  [[nodiscard]] const Known* find(const std::string& path) const;

  std::vector<Known> known_;  // Ordered from oldest to newest.
};

}  // namespace skein
