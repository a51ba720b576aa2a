#include "aof_repair.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <span>

#include <fmt/format.h>

#include <skein/disk/directory_sync.h>
#include <skein/disk/file_mode.h>
#include <skein/disk/file_reader.h>

namespace skein {

namespace {

namespace fs = std::filesystem;

// Returns an unused backup name. Earlier backups are never overwritten, because they may hold more data.
std::string free_name(const std::string& path) {
  std::string name = path + ".before-fix";
  std::error_code unknown;
  if (!fs::exists(name, unknown)) return name;
  int number = 2;
  while (fs::exists(fmt::format("{}-{}", name, number), unknown)) ++number;
  return fmt::format("{}-{}", name, number);
}

Result<std::string> make_backup(const std::string& path) {
  std::string name = free_name(path);
  std::error_code failed;
  fs::copy_file(path, name, failed);
  limit_mode(name);
  Result<void> kept = failed ? Error(failed.message()) : sync_content(name);
  if (kept) return name;
  std::error_code ignored;
  fs::remove(name, ignored);
  return kept.error().within("cannot create the backup " + name);
}

// Copies the range [from, until) of the backup to the current position in `file`.
Result<void> write_piece(const FileReader& copy, std::uint64_t from, std::uint64_t until,
                         std::fstream& file) {
  std::vector<char> bytes(1024UL * 1024);
  while (from < until) {
    const auto got =
        copy.read_at(from, std::span(bytes.data(), std::min<std::uint64_t>(bytes.size(), until - from)));
    if (!got) return got.error();
    if (*got == 0 || !file.write(bytes.data(), static_cast<std::streamsize>(*got)))
      return Error("write failed");
    from += *got;
  }
  return {};
}

}  // namespace

Result<std::string> repair_file(const std::string& path, std::uint64_t end,
                                const std::vector<append_only::AofParser::Flaw>& flaws) {
  auto name = make_backup(path);
  if (!name) return name;
  const auto copy = FileReader::open(*name);
  if (!copy) return copy.error();
  std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
  std::uint64_t size = flaws.empty() ? end : std::min(end, flaws[0].begin);
  file.seekp(static_cast<std::streamoff>(size));
  for (std::size_t i = 0; i < flaws.size() && flaws[i].end < end; ++i) {
    const std::uint64_t until = i + 1 < flaws.size() ? std::min(end, flaws[i + 1].begin) : end;
    if (auto written = write_piece(*copy, flaws[i].end, until, file); !written)
      return written.error().within(fmt::format("{} (backed up as {})", path, *name));
    size += until - flaws[i].end;
  }
  file.close();
  std::error_code failed;
  fs::resize_file(path, size, failed);
  if (failed) return Error(failed.message()).within(path);
  if (auto synced = sync_content(path); !synced) return synced.error().within(path);
  return name;
}

}  // namespace skein
