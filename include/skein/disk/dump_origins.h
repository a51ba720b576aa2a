// Answers whether this server wrote an RDB file. Saves, full syncs and startup all ask here.
//
// Only the latest file that this process wrote or loaded under a name is its own. A save keeps a copy of any
// other file (kept_copies.h), because that may be the only copy of its data. The save record (save_record.h)
// carries the answer to the next process.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <skein/base/result.h>
#include <skein/disk/file_stamp.h>

namespace skein {

enum class DumpOrigin : std::uint8_t {
  kUnknown,  // There is no file, or another process wrote it and this one has not loaded it.
  kOwn,
  kFullSync,      // The file is this server's own, and a full sync left it.
  kOutdatedSync,  // A full sync left it on a node without persistence, whose data has changed since.
  kPlaced,        // It differs from the file that a server last recorded under this name.
};

class DumpOrigins {
 public:
  [[nodiscard]] DumpOrigin origin_of(const std::string& path) const;
  // Returns whether there is a file with contents that is not this server's own.
  [[nodiscard]] bool is_foreign(const std::string& path) const;
  // Keeps a copy of a foreign file. Call it just before the file is replaced.
  [[nodiscard]] Result<void> make_room(const std::string& path) const;

  // Makes the file this server's own until the process ends, for example because it has been loaded.
  void claim(const std::string& path);
  // Claims the file if it has this stamp, which an earlier process has noted.
  void claim(const std::string& path, const FileStamp& noted);
  // Claims the file, and records its origin for the next process. That must be kOwn or kFullSync.
  void record(const std::string& path, DumpOrigin origin);
  // Changes the origin from kFullSync to kOutdatedSync. A file with any other origin is left alone.
  void record_outdated_sync(const std::string& path) const;
  // If there is no record or no file, records the present state, so that a file that is placed later is
  // recognized. It claims nothing.
  static void start_record(const std::string& path);
  // Returns the stamp of the file that was claimed last.
  [[nodiscard]] const std::optional<FileStamp>& last() const { return last_; }

 private:
  struct Claim {
    std::string path;  // Symbolic links are resolved.
    FileStamp stamp;
    std::string contents;
  };

  std::vector<Claim> claims_;  // There is one for each name, and the oldest comes first.
  std::optional<FileStamp> last_;
};

}  // namespace skein
