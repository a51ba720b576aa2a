#include <skein/disk/file_stamp.h>

#include <sys/stat.h>

namespace skein {

std::optional<FileStamp> FileStamp::of(const std::string& path) {
  constexpr std::int64_t kSecond = 1'000'000'000;
  struct stat info {};
  if (::stat(path.c_str(), &info) != 0) return std::nullopt;
  return FileStamp{.size = static_cast<std::uint64_t>(info.st_size),
                   .changed = info.st_mtim.tv_sec * kSecond + info.st_mtim.tv_nsec};
}

bool operator==(const FileStamp& one, const FileStamp& other) {
  constexpr std::int64_t kRounded = 2'000'000'000;
  return one.size == other.size && one.changed - other.changed <= kRounded &&
         other.changed - one.changed <= kRounded;
}

}  // namespace skein
