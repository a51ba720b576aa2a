#include <skein/disk/file_mode.h>

#include <sys/stat.h>
#include <unistd.h>

namespace skein {

namespace {

bool exceeds_mode_limit(const struct stat& file, mode_t limit) {
  return S_ISREG(file.st_mode) && file.st_uid == ::geteuid() && (file.st_mode & ALLPERMS & ~limit) != 0;
}

}  // namespace

mode_t successor_mode(const std::string& predecessor) {
  struct stat file{};
  return ::stat(predecessor.c_str(), &file) == 0 ? (file.st_mode & kFileMode) | kPrivateFileMode : kFileMode;
}

void limit_mode(int descriptor, mode_t limit) {
  struct stat file{};
  if (::fstat(descriptor, &file) == 0 && exceeds_mode_limit(file, limit))
    static_cast<void>(::fchmod(descriptor, file.st_mode & limit));
}

void limit_mode(const std::string& path, mode_t limit) {
  struct stat file{};
  if (::stat(path.c_str(), &file) == 0 && exceeds_mode_limit(file, limit))
    static_cast<void>(::chmod(path.c_str(), file.st_mode & limit));
}

}  // namespace skein
