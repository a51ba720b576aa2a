// A file's size and modification time, used to detect that the file has been modified or replaced.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace skein {

// The inode number is left out, because it is not stable on some file systems.
struct FileStamp {
  std::uint64_t size = 0;
  std::int64_t changed = 0;  // The mtime, in nanoseconds since the Unix epoch.

  // Returns nullopt if stat() fails, for example because the file does not exist.
  [[nodiscard]] static std::optional<FileStamp> of(const std::string& path);
  // Times within two seconds compare equal, because some file systems round the mtime, possibly only after
  // the file leaves the cache.
  friend bool operator==(const FileStamp& one, const FileStamp& other);
};

}  // namespace skein
