#include <skein/disk/save_record.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <fstream>

#include <sys/xattr.h>
#include <unistd.h>

#include <fmt/format.h>

#include <skein/base/checksums.h>
#include <skein/disk/dump_target.h>
#include <skein/disk/file_reader.h>
#include <skein/disk/new_file.h>

namespace skein {

namespace {

std::string origin_prefix(DumpOrigin origin) {
  if (origin == DumpOrigin::kOutdatedSync) return "outdated ";
  return origin == DumpOrigin::kFullSync ? "sync " : "save ";
}

struct RecordLocation {
  explicit RecordLocation(const std::filesystem::path& path)
      : directory(path.parent_path() / "."),
        attribute("user.skein-record." + path.filename().string()),
        file(path.parent_path() / ("." + path.filename().string() + ".record")) {}

  std::string directory;
  std::string attribute;
  std::string file;
};

// Identifies an RDB file by its size, its header with the time and the offset, and its end with the checksum.
// Returns an empty string if the file cannot be read.
std::string identify_dump(const std::string& path) {
  if (std::error_code unknown; !std::filesystem::is_regular_file(path, unknown)) return {};
  const auto file = FileReader::open(path);
  if (!file) return {};
  std::array<char, 512> bytes{};
  std::uint64_t sum = 0;
  for (const std::uint64_t at :
       {std::uint64_t{0}, file->size() - std::min<std::uint64_t>(file->size(), bytes.size())}) {
    const auto got = file->read_at(at, bytes);
    if (!got) return {};
    // CRC-64 would not do, because it is 0 for every file that ends with its own CRC-64.
    sum = (sum << 32) | crc32c(0, std::string_view(bytes.data(), *got));
  }
  return fmt::format("{} {:016x}", file->size(), sum);
}

}  // namespace

std::string read_save_record(const std::string& path) {
  const RecordLocation at(path);
  std::array<char, 2048> bytes{};
  const ssize_t size = ::getxattr(at.directory.c_str(), at.attribute.c_str(), bytes.data(), bytes.size());
  if (size >= 0) return {bytes.data(), static_cast<std::size_t>(size)};
  std::ifstream file(at.file);
  file.read(bytes.data(), bytes.size());
  return {bytes.data(), static_cast<std::size_t>(file.gcount())};
}

void write_save_record(const std::string& path, std::string_view text) {
  const RecordLocation at(path);
  ::unlink(at.file.c_str());
  if (!text.empty()) {
    if (::setxattr(at.directory.c_str(), at.attribute.c_str(), text.data(), text.size(), 0) == 0) return;
    if (errno == ENOTSUP) {
      auto file = NewFile::create(at.file + ".new", false);
      if (file && file->write(text)) (void)file->commit(at.file);
    }
  }
  ::removexattr(at.directory.c_str(), at.attribute.c_str());
}

void record_dump(const std::string& path, DumpOrigin origin) {
  write_save_record(path, origin_prefix(origin) + identify_dump(path));
}

DumpOrigin find_dump_origin(const std::string& path) {
  const std::string record = read_save_record(path);
  const std::string contents = identify_dump(path);
  if (record.empty() || contents.empty()) return DumpOrigin::kUnknown;
  for (const DumpOrigin origin : {DumpOrigin::kSave, DumpOrigin::kFullSync, DumpOrigin::kOutdatedSync}) {
    if (record == origin_prefix(origin) + contents) return origin;
  }
  // The record is outdated if the server died just after writing the file, or if an older release has run
  // since.
  return DumpTarget(path).is_marked(path) ? DumpOrigin::kUnknown : DumpOrigin::kPlaced;
}

}  // namespace skein
