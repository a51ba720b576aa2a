#include <skein/server/config_files.h>

#include <fcntl.h>
#include <glob.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include <skein/base/memory.h>
#include <skein/config/edited_text.h>
#include <skein/disk/safe_file.h>
#include <skein/tls/purpose.h>

namespace skein {

namespace {

// Appends input to `text` until it has `limit` bytes or the input ends.
Result<void> read_text_up_to(int descriptor, std::size_t limit, std::string& text) {
  std::array<char, 16384> piece;
  while (text.size() < limit) {
    const ssize_t count = ::read(descriptor, piece.data(), std::min(piece.size(), limit - text.size()));
    if (count == 0) break;
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return Error(std::strerror(errno));
    const auto size = static_cast<std::size_t>(count);
    if (text.size() + size > text.capacity() && !can_allocate(2 * (text.size() + size)))
      return Error("the file is too large for the available memory");
    text.append(piece.data(), size);
  }
  return {};
}

}  // namespace

Result<std::string> read_config_text(int descriptor, const std::string& path) {
  // The limit is high because ACL SAVE writes a line for each user, and its file must load again.
  constexpr std::size_t kTooLarge = std::size_t{1} << 30;
  const Error too_large("the file is too large: it must be smaller than 1 GiB");
  struct stat status{};
  if (::fstat(descriptor, &status) == 0 && static_cast<std::size_t>(status.st_size) >= kTooLarge)
    return too_large;
  std::string text;
  if (auto read = read_text_up_to(descriptor, kTooLarge, text); !read) return read.error();
  if (text.size() == kTooLarge) return too_large;
  if (text.starts_with('\0') && !path.empty()) text = whole_text(path, std::move(text));
  return normalize_text(std::move(text));
}

Result<std::string> DiskConfigFiles::read(const std::string& path) {
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file.is_open()) return Error(std::strerror(errno));
  return read_config_text(file.get(), path);
}

std::vector<std::string> DiskConfigFiles::expand(const std::string& pattern) {
  glob_t found{};
  std::vector<std::string> paths;
  if (::glob(pattern.c_str(), 0, nullptr, &found) == 0)
    paths.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  ::globfree(&found);
  return paths;
}

Result<void> DiskConfigFiles::enter_directory(const std::string& path) {
  if (::chdir(path.c_str()) != 0) return Error(std::strerror(errno));
  return {};
}

std::string DiskConfigFiles::directory() {
  std::array<char, 4096> path;
  return ::getcwd(path.data(), path.size()) != nullptr ? path.data() : ".";
}

std::string ConfigFilesFrom::from_here(const std::string& path) const {
  return path.starts_with('/') ? path : directory_ + "/" + path;
}

Result<std::string> ConfigFilesFrom::read(const std::string& path) {
  return DiskConfigFiles().read(from_here(path));
}

std::vector<std::string> ConfigFilesFrom::expand(const std::string& pattern) {
  return DiskConfigFiles().expand(from_here(pattern));
}

Result<void> ConfigFilesFrom::enter_directory(const std::string& path) {
  std::error_code failed;
  const auto there = std::filesystem::canonical(from_here(path), failed);
  if (failed) return Error(failed.message());
  if (!std::filesystem::is_directory(there, failed)) return Error(std::strerror(ENOTDIR));
  directory_ = there.string();
  return {};
}

bool DiskConfigFiles::is_client_certificate(const std::string& path) {
  const auto pem = read(path);
  return pem && permits_client_auth(*pem);
}

bool ConfigFilesFrom::is_client_certificate(const std::string& path) {
  return DiskConfigFiles().is_client_certificate(from_here(path));
}

}  // namespace skein
