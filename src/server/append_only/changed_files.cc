#include <skein/server/append_only/changed_files.h>

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/checksums.h>
#include <skein/disk/file_reader.h>

namespace skein {

std::string ChangedFile::describe() const {
  if (size == 0) return fmt::format("{} is empty, so its data is missing", path);
  if (size == recorded_size) return fmt::format("{} differs from the file that the server wrote", path);
  return fmt::format("{} has {} bytes, but the server wrote {}", path, size, recorded_size);
}

std::optional<append_only::FileDigest> read_digest(const std::string& path) {
  const auto file = FileReader::open(path);
  if (!file) return std::nullopt;
  append_only::FileDigest digest{.size = file->size()};
  std::string bytes(std::min(digest.size, append_only::FileDigest::kEndBytes), '\0');
  for (const std::uint64_t offset : {std::uint64_t{0}, digest.size - bytes.size()}) {
    if (!file->read_at(offset, bytes)) return std::nullopt;
    // CRC-64 would not do: it is 0 for every small RDB file, which ends with its own CRC-64.
    digest.checksum = (digest.checksum << 32U) | crc32c(0, bytes);
  }
  return digest;
}

std::vector<ChangedFile> find_changed_files(const std::string& directory,
                                            const append_only::Manifest& manifest) {
  std::vector<ChangedFile> changed;
  for (const append_only::ListedFile& file : manifest.completed_files()) {
    const std::string path = directory + file.name;
    const auto found = read_digest(path);
    if (!found) continue;  // Loading reports the error.
    const auto recorded = manifest.digest(file);
    // Earlier releases record no digests, but an RDB file is never empty.
    const bool is_empty_rdb = found->size == 0 && file.name.ends_with(".rdb") && !manifest.lacks_checksum();
    if (recorded ? *recorded != *found : is_empty_rdb)
      changed.push_back({.path = path, .size = found->size, .recorded_size = recorded ? recorded->size : 0});
  }
  return changed;
}

Result<void> check_not_emptied(const std::vector<ChangedFile>& changed, const std::string& manifest_path) {
  if (changed.empty() || std::ranges::any_of(changed, [](const ChangedFile& file) { return file.size > 0; }))
    return {};
  return Error(fmt::format(
      "{}. Restore it to avoid losing data. To load only the other files, delete the lines that begin with # from {}",
      changed.front().describe(), manifest_path));
}

}  // namespace skein
