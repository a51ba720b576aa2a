#include <skein/disk/retired_file.h>

#include <cstdio>
#include <filesystem>

#include <skein/disk/file_mode.h>

namespace skein {

Result<std::string> retire_file(const std::string& path) {
  std::string retired = retired_path(path);
  std::error_code error;
  if (!std::filesystem::is_symlink(path, error) && std::rename(path.c_str(), retired.c_str()) == 0)
    return retired;
  std::filesystem::copy_file(path, retired, std::filesystem::copy_options::overwrite_existing, error);
  if (error) return Error(error.message()).within("cannot create " + retired);
  limit_mode(retired);
  return retired;
}

}  // namespace skein
