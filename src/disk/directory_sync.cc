#include <skein/disk/directory_sync.h>

#include <filesystem>
#include <string_view>

#include <fcntl.h>
#include <unistd.h>

#include <fmt/format.h>

#include <skein/disk/descriptor.h>
#include <skein/disk/system_error.h>

namespace skein {

namespace {

Result<void> sync(const char* path, int flags, std::string_view what) {
  const Descriptor file(open_retrying(path, O_RDONLY | flags));
  if (!file.is_open()) return system_error(fmt::format("open {}", what)).within(path);
  // EINVAL and EROFS mean that the file system does not support this fsync, so they are ignored.
  if (::fsync(file.get()) != 0 && errno != EINVAL && errno != EROFS)
    return system_error(fmt::format("fsync {}", what)).within(path);
  return {};
}

}  // namespace

Result<void> sync_directory(const std::string& directory) {
  return sync(directory.empty() ? "." : directory.c_str(), O_DIRECTORY, "directory");
}

Result<void> sync_content(const std::string& path) { return sync(path.c_str(), 0, "file"); }

Result<void> sync_folder_of(const std::string& path) {
  return sync_directory(std::filesystem::path(path).parent_path().string());
}

}  // namespace skein
