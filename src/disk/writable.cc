#include <skein/disk/writable.h>

#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

namespace skein {

Result<void> check_creatable(const std::string& path) {
  const auto directory = std::filesystem::path(path).parent_path() / ".";
  if (::access(directory.c_str(), W_OK | X_OK) != 0) return Error(std::strerror(errno));
  return {};
}

Result<void> check_writable(const std::string& path) {
  if (std::error_code unseen; std::filesystem::is_directory(path, unseen))
    return Error(std::strerror(EISDIR));
  if (::access(path.c_str(), W_OK) == 0) return {};
  if (errno == ENOENT && !path.empty()) return check_creatable(path);
  return Error(std::strerror(errno));
}

bool lacks_disk_space(const std::string& path, std::uint64_t bytes) {
  struct statvfs disk {};
  if (::statvfs(path.c_str(), &disk) != 0) return false;
  // A file system without a limit reports totals of zero, and root may use the reserved blocks.
  const std::uint64_t blocks = ::geteuid() == 0 ? disk.f_bfree : disk.f_bavail;
  return (disk.f_blocks > 0 && blocks * disk.f_frsize < bytes) || (disk.f_files > 0 && disk.f_ffree == 0);
}

bool mentions_full_disk(const std::string& error) {
  return error.find(std::strerror(ENOSPC)) != std::string::npos ||
         error.find(std::strerror(EDQUOT)) != std::string::npos;
}

}  // namespace skein
