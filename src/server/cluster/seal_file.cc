#include <skein/server/cluster/seal_file.h>

#include <sys/stat.h>
#include <unistd.h>

#include <skein/disk/descriptor.h>
#include <skein/disk/directory_sync.h>

namespace skein {

namespace {

// O_NONBLOCK has no effect on a regular file, and keeps a FIFO at this path from blocking the server.
Descriptor open_seal_file(const std::string& path, int flags) {
  return Descriptor(open_retrying(path, flags | O_NONBLOCK));
}

Result<void> overwrite_seal(const Descriptor& file, const std::optional<insync::Seal>& seal) {
  if (auto written = write_at(file.get(), insync::encode_seal_file(seal), 0); !written) return written;
  if (::fdatasync(file.get()) != 0) return system_error("fsync");
  return {};
}

}  // namespace

Result<std::optional<insync::Seal>> SealFile::read(const std::string& path) {
  const Descriptor file = open_seal_file(path, O_RDONLY);
  if (!file.is_open() && errno == ENOENT) return std::optional<insync::Seal>();
  if (!file.is_open()) return system_error(path);
  std::string bytes(insync::kSealFileSize, '\0');
  const ssize_t size = ::pread(file.get(), bytes.data(), bytes.size(), 0);
  if (size < 0) return system_error(path);
  bytes.resize(static_cast<std::size_t>(size));
  auto seal = insync::parse_seal_file(bytes);
  if (!seal) return seal.error().within(path);
  return seal;
}

Result<void> SealFile::write(const std::string& path, const insync::Seal& seal) {
  // If nodes.conf has moved, or the file was deleted or replaced, do not leave an outdated seal behind.
  if (file_.is_open() && !is_at(path)) {
    if (auto erased = erase(); !erased) return erased;
  }
  const bool is_first = !file_.is_open();
  if (is_first) {
    path_ = path;
    file_ = open_seal_file(path, O_WRONLY | O_CREAT);
    if (!file_.is_open()) return system_error(path);
  }
  if (auto written = overwrite_seal(file_, seal); !written) return written.error().within(path);
  return is_first ? sync_folder_of(path) : Result<void>{};
}

bool SealFile::is_at(const std::string& path) const {
  struct stat named {};
  struct stat opened {};
  return ::stat(path.c_str(), &named) == 0 && ::fstat(file_.get(), &opened) == 0 &&
         named.st_dev == opened.st_dev && named.st_ino == opened.st_ino;
}

Result<void> SealFile::erase() {
  if (!file_.is_open()) return {};
  // Deleting the file also works on a full disk, and if the file's sector is bad.
  if (!overwrite_seal(file_, std::nullopt)) {
    if (::unlink(path_.c_str()) != 0 && errno != ENOENT) return system_error(path_);
    if (auto synced = sync_folder_of(path_); !synced) return synced;
  }
  file_ = {};
  return {};
}

}  // namespace skein
