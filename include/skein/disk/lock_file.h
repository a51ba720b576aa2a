// A lock file that one process holds at a time. The holder can store a short record in it for the next
// holder.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <skein/base/result.h>
#include <skein/disk/descriptor.h>

namespace skein {

class LockFile {
 public:
  // Locks the file, creating it if needed. Returns nullopt if another process holds the lock. The file is not
  // deleted on unlock, because another process may already have opened it.
  static Result<std::optional<LockFile>> take(const std::string& path);

  LockFile(LockFile&& other) noexcept = default;
  LockFile& operator=(LockFile&& other) noexcept = default;
  ~LockFile();

  [[nodiscard]] std::string read() const;
  // Overwrites the stored record, and fsyncs it if `sync` is set. All records must have the same length,
  // because the file is not truncated.
  Result<void> write(std::string_view record, bool sync) const;

 private:
  explicit LockFile(int descriptor) : descriptor_(descriptor) {}

  Descriptor descriptor_;
};

}  // namespace skein
