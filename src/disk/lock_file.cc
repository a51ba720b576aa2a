#include <skein/disk/lock_file.h>

#include <algorithm>
#include <utility>

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <skein/disk/descriptor.h>
#include <skein/disk/system_error.h>

namespace skein {

Result<std::optional<LockFile>> LockFile::take(const std::string& path) {
  const int descriptor = open_retrying(path, O_RDWR | O_CREAT | O_NOFOLLOW);
  if (descriptor < 0) return system_error("open").within(path);
  LockFile lock(descriptor);
  // If the file system does not support locks, continue without one.
  if (::flock(descriptor, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) return std::optional<LockFile>();
  return std::optional(std::move(lock));
}

std::string LockFile::read() const {
  char record[4096];
  const ssize_t got = ::pread(descriptor_.get(), record, sizeof record, 0);
  return {record, static_cast<std::size_t>(std::max<ssize_t>(got, 0))};
}

Result<void> LockFile::write(std::string_view record, bool sync) const {
  const ssize_t written = ::pwrite(descriptor_.get(), record.data(), record.size(), 0);
  if (written < 0) return system_error("write");
  if (static_cast<std::size_t>(written) != record.size()) return Error("short write to the lock file");
  if (sync && ::fsync(descriptor_.get()) != 0) return system_error("fsync");
  return {};
}

LockFile::~LockFile() {
  if (!descriptor_.is_open()) return;
  // Unlock explicitly, because close() does not release the lock while a forked child still has the
  // descriptor.
  (void)::flock(descriptor_.get(), LOCK_UN);
}

}  // namespace skein
