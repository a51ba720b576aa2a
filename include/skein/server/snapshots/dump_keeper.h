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

enum class OldDump : std::uint8_t { kReplaceable, kForeign };

class DumpKeeper {
 public:
  // Records that this server has just written or loaded the file at `path`.
  void note(const std::string& path);
  // Records a file that a previous run of this server wrote or loaded.
  void note(const FileStamp& file);
  // Returns the most recently recorded file.
  [[nodiscard]] std::optional<FileStamp> last() const;

  // Decides whether a save or a full sync may overwrite the file at `path`.
  [[nodiscard]] OldDump check(const std::string& path) const;

  // Makes a backup copy of the file at `path` if this server neither wrote nor loaded the file. Call this
  // function just before a save overwrites the file. It is safe to call in a child process.
  Result<void> make_room(const std::string& path) const;

 private:
  std::vector<FileStamp> known_;  // Ordered from oldest to newest.
};

}  // namespace skein
