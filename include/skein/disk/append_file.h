// An exclusively locked file that is only appended to. A failed append is rolled back by truncating the file.
// This class is not thread-safe.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include <skein/base/result.h>
#include <skein/disk/descriptor.h>

namespace skein {

class AppendFile {
 public:
  // Creates the file, or truncates it if it exists.
  static Result<AppendFile> create(const std::string& path);
  // Opens an existing file. Fails if another process has locked it.
  static Result<AppendFile> open(const std::string& path);
  // Returns whether the file is locked, in which case open() would fail.
  [[nodiscard]] static bool is_locked(const std::string& path);

  // Appends all of `pieces`. On an error, the partial write is rolled back and the call may be retried.
  Result<void> append(std::span<const std::string_view> pieces);
  // Calls fdatasync. After an error it is unknown which data is durable, so the file must not be written
  // again.
  Result<void> sync();
  [[nodiscard]] std::uint64_t size() const { return size_; }
  // Returns false if the file has been deleted since it was opened.
  [[nodiscard]] bool has_name() const;

 private:
  AppendFile(int descriptor, std::uint64_t size) : descriptor_(descriptor), size_(size) {}
  static Result<AppendFile> open(const std::string& path, int flags);

  Descriptor descriptor_;
  std::uint64_t size_;
  // Whether a failed append left bytes at the end of the file that must still be truncated.
  bool has_partial_write_ = false;
};

}  // namespace skein
