#include "torn_write.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <span>
#include <vector>

#include <skein/disk/file_reader.h>
#include <skein/disk/new_file.h>
#include <skein/server/append_only/command_file.h>

namespace skein {

namespace {

constexpr std::size_t kSector = 512;

bool is_zero(std::span<const char> bytes) {
  return std::all_of(bytes.begin(), bytes.end(), [](char byte) { return byte == 0; });
}

// Returns the offset of the first all-zero sector at or after `from`, or nullopt if there is none.
Result<std::optional<std::uint64_t>> find_lost_sector(const std::string& path, std::uint64_t from) {
  const auto file = FileReader::open(path);
  if (!file) return file.error();
  std::array<char, 256 * kSector> piece;
  for (std::uint64_t at = from / kSector * kSector;; at += piece.size()) {
    const auto got = file->read_at(at, piece);
    if (!got) return got.error();
    if (*got == 0) return std::optional<std::uint64_t>();
    for (std::size_t sector = 0; sector < *got; sector += kSector) {
      // In the first sector, only the bytes starting at `from` are checked.
      const std::size_t begin = std::max(at + sector, from) - at;
      const std::size_t end = std::min(*got, sector + kSector);
      if (begin < end && is_zero(std::span(piece).subspan(begin, end - begin)))
        return std::optional(at + begin);
    }
  }
}

Result<CommandFile> read_up_to(const std::string& path, std::uint64_t end) {
  auto file = CommandFile::open(path, 0, end);
  while (file) {
    const auto at_end = file->step([](const Arguments&) {});
    if (!at_end) return at_end.error();
    if (*at_end || file->reader().is_broken()) break;
  }
  return file;
}

Result<void> copy_tail(const std::string& path, std::uint64_t from) {
  const auto file = FileReader::open(path);
  if (!file) return file.error();
  auto copy = NewFile::create(path + ".temp", false);
  if (!copy) return copy.error();
  std::vector<char> piece(1024UL * 1024);
  for (std::uint64_t at = from;;) {
    const auto got = file->read_at(at, piece);
    if (!got) return got.error().within(path);
    if (*got == 0) return copy->commit(path + ".torn");
    if (auto written = copy->write({piece.data(), *got}); !written)
      return written.error().within(path + ".torn");
    at += *got;
  }
}

}  // namespace

Result<std::optional<std::uint64_t>> find_torn_end(const std::string& path) {
  const auto file = read_up_to(path, UINT64_MAX);
  if (!file) return file.error();
  const std::uint64_t block = file->reader().block_begin();
  // If another server, such as Redis, appended to the file, zeros in its data do not indicate a torn write.
  // Zeros at the start of the block are not data: they have replaced Skein's `begin` record.
  const bool may_be_foreign = !file->reader().is_ours() && file->offset() > 0;
  if (may_be_foreign && !file->reader().is_broken()) return std::optional<std::uint64_t>();
  const auto lost = find_lost_sector(path, block);
  if (!lost) return lost.error();
  if (may_be_foreign && *lost != block) return std::optional<std::uint64_t>();
  if (!file->reader().is_broken() && !*lost) return std::optional<std::uint64_t>();
  // If a later checksum record shows that this block was fsynced, the damage is not a torn write.
  const auto was_synced = [&](std::uint64_t, const append_only::ChecksumRecord& seal) {
    return seal.synced > block;
  };
  if (find_checksum_record(path, block, file->reader().secret(), was_synced))
    return std::optional<std::uint64_t>();
  const auto valid = read_up_to(path, lost->value_or(UINT64_MAX));
  if (!valid) return valid.error();
  return std::optional(valid->valid_until());
}

Result<void> truncate_tail(const std::string& path, std::uint64_t from) {
  if (auto kept = copy_tail(path, from); !kept) return kept;
  std::error_code failed;
  std::filesystem::resize_file(path, from, failed);
  if (failed) return Error(failed.message()).within("truncate " + path);
  return {};
}

}  // namespace skein
