#include <skein/disk/append_file.h>

#include <algorithm>
#include <array>
#include <cstring>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <skein/disk/descriptor.h>
#include <skein/disk/system_error.h>

namespace skein {

Result<AppendFile> AppendFile::create(const std::string& path) { return open(path, O_CREAT | O_TRUNC); }
Result<AppendFile> AppendFile::open(const std::string& path) { return open(path, 0); }

bool AppendFile::is_locked(const std::string& path) {
  const Descriptor file(open_retrying(path, O_RDONLY));
  return file.is_open() && ::flock(file.get(), LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

Result<AppendFile> AppendFile::open(const std::string& path, int flags) {
  // Do not pass O_TRUNC, because the file may be truncated only after it is locked. O_APPEND avoids a hole if
  // another program later overwrites the file with a shorter one, such as a backup.
  const int descriptor = open_retrying(path, O_WRONLY | O_APPEND | O_NOFOLLOW | (flags & O_CREAT));
  if (descriptor < 0) return system_error("open").within(path);
  AppendFile file(descriptor, 0);
  // If the file system does not support locks, continue without one.
  if (::flock(descriptor, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
    return Error("another server is writing to the file").within(path);
  if ((flags & O_TRUNC) != 0 && ::ftruncate(descriptor, 0) != 0) return system_error("truncate").within(path);
  struct stat info {};
  if (::fstat(descriptor, &info) != 0) return system_error("stat").within(path);
  file.size_ = static_cast<std::uint64_t>(info.st_size);
  return file;
}

Result<void> AppendFile::append(std::span<const std::string_view> pieces) {
  constexpr std::size_t kMaxIovecs = 64;
  std::array<iovec, kMaxIovecs> parts;
  if (has_partial_write_ && ::ftruncate(descriptor_.get(), static_cast<off_t>(size_)) != 0)
    return Error(std::strerror(errno));
  has_partial_write_ = false;
  std::uint64_t at = size_;
  std::size_t skip = 0;  // The bytes of the first piece that are already written.
  while (!pieces.empty()) {
    const std::size_t count = std::min(pieces.size(), kMaxIovecs);
    for (std::size_t i = 0; i < count; ++i)
      parts[i] = {const_cast<char*>(pieces[i].data()), pieces[i].size()};
    parts[0] = {const_cast<char*>(pieces[0].data()) + skip, pieces[0].size() - skip};
    const ssize_t written =
        ::pwritev(descriptor_.get(), parts.data(), static_cast<int>(count), static_cast<off_t>(at));
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) {
      const Error error(std::strerror(errno));  // The error omits the path, because it is sent to clients.
      // Roll back the partial write, so that readers do not see an incomplete record.
      has_partial_write_ = at > size_ && ::ftruncate(descriptor_.get(), static_cast<off_t>(size_)) != 0;
      return error;
    }
    at += static_cast<std::uint64_t>(written);
    auto left = static_cast<std::size_t>(written) + skip;
    while (!pieces.empty() && left >= pieces[0].size()) {
      left -= pieces[0].size();
      pieces = pieces.subspan(1);
    }
    skip = left;
  }
  size_ = at;
  return {};
}

bool AppendFile::has_name() const {
  struct stat info {};
  return ::fstat(descriptor_.get(), &info) != 0 || info.st_nlink > 0;
}

Result<void> AppendFile::sync() {
  if (::fdatasync(descriptor_.get()) != 0) return system_error("fsync");
  return {};
}

}  // namespace skein
