#include <skein/disk/writable.h>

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

}  // namespace skein
