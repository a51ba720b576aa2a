#include <skein/disk/save_record.h>

#include <array>
#include <filesystem>
#include <fstream>

#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <skein/disk/new_file.h>

namespace skein {

namespace {

struct RecordLocation {
  explicit RecordLocation(const std::filesystem::path& path)
      : directory(path.parent_path() / "."),
        attribute("user.skein-record." + path.filename().string()),
        file(path.parent_path() / ("." + path.filename().string() + ".record")) {}

  std::string directory;
  std::string attribute;
  std::string file;
};

// Only the owner of a directory with the sticky bit may change its attributes.
bool has_locked_attributes(const std::string& directory) {
  struct stat info {};
  return ::stat(directory.c_str(), &info) == 0 && (info.st_mode & S_ISVTX) != 0 && info.st_uid != ::geteuid();
}

}  // namespace

std::string read_save_record(const std::string& path) {
  const RecordLocation at(path);
  std::array<char, 2048> bytes{};
  const ssize_t size = ::getxattr(at.directory.c_str(), at.attribute.c_str(), bytes.data(), bytes.size());
  if (size >= 0 && !(has_locked_attributes(at.directory) && ::access(at.file.c_str(), F_OK) == 0))
    return {bytes.data(), static_cast<std::size_t>(size)};
  std::ifstream file(at.file);
  file.read(bytes.data(), bytes.size());
  return {bytes.data(), static_cast<std::size_t>(file.gcount())};
}

void write_save_record(const std::string& path, std::string_view text) {
  const RecordLocation at(path);
  ::unlink(at.file.c_str());
  if (!text.empty()) {
    if (::setxattr(at.directory.c_str(), at.attribute.c_str(), text.data(), text.size(), 0) == 0) return;
    auto file = NewFile::create(at.file + ".new", false);
    if (file && file->write(text)) (void)file->commit(at.file);
  }
  ::removexattr(at.directory.c_str(), at.attribute.c_str());
}

}  // namespace skein
