#include <skein/disk/dump_origins.h>

#include <algorithm>
#include <array>
#include <filesystem>

#include <fmt/format.h>

#include <skein/base/checksums.h>
#include <skein/base/clock.h>
#include <skein/disk/dump_target.h>
#include <skein/disk/file_reader.h>
#include <skein/disk/kept_copies.h>
#include <skein/disk/save_record.h>

namespace skein {

namespace {

// This is enough for a deployment that changes dbfilename every hour and reuses the names after a week.
constexpr std::size_t kMaxClaimedNames = 200;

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

std::string dump_record(DumpOrigin origin, const std::string& contents) {
  if (origin == DumpOrigin::kOutdatedSync) return "outdated " + contents;
  return (origin == DumpOrigin::kFullSync ? "sync " : "save ") + contents;
}

std::string resolve_dump_path(const std::string& path) {
  std::error_code failed;
  const auto resolved = std::filesystem::weakly_canonical(path, failed);
  return failed ? path : resolved.string();
}

}  // namespace

DumpOrigin DumpOrigins::origin_of(const std::string& path) const {
  using enum DumpOrigin;
  const auto stamp = FileStamp::of(path);
  if (!stamp) return kUnknown;
  const std::string contents = identify_dump(path);
  const std::string record = read_save_record(path);
  const auto is_recorded_as = [&](DumpOrigin origin) { return record == dump_record(origin, contents); };
  const DumpTarget target(path);
  // If an operator has put a copy of the outdated file in its place, it counts as any other file of a sync.
  if (is_recorded_as(kOutdatedSync) && !target.has_marked_other_file(path)) return kOutdatedSync;
  const bool is_from_sync = is_recorded_as(kFullSync) || is_recorded_as(kOutdatedSync);
  const auto claim = std::ranges::find(claims_, resolve_dump_path(path), &Claim::path);
  if (claim != claims_.end() && claim->stamp == stamp && claim->contents == contents)
    return is_from_sync ? kFullSync : kOwn;
  // The record lags behind the marker if the server died just after writing the file, or if an older release
  // has run since.
  const bool is_from_server = is_from_sync || is_recorded_as(kOwn) || target.is_marked(path);
  return record.empty() || contents.empty() || is_from_server ? kUnknown : kPlaced;
}

bool DumpOrigins::is_foreign(const std::string& path) const {
  if (const auto file = FileStamp::of(path); !file || file->size == 0) return false;
  const DumpOrigin origin = origin_of(path);
  return origin == DumpOrigin::kUnknown || origin == DumpOrigin::kPlaced;
}

Result<void> DumpOrigins::make_room(const std::string& path) const {
  if (!is_foreign(path)) return {};
  const bool is_placed = origin_of(path) == DumpOrigin::kPlaced;
  const auto kept =
      keep_copy(path, read_wall_clock(), is_placed ? CopyKind::kPlacedFile : CopyKind::kLastCopy);
  return kept ? Result<void>() : kept.error();
}

void DumpOrigins::claim(const std::string& path) {
  const auto stamp = FileStamp::of(path);
  if (!stamp) return;
  last_ = stamp;
  Claim latest{resolve_dump_path(path), *stamp, identify_dump(path)};
  std::erase_if(claims_, [&](const Claim& earlier) { return earlier.path == latest.path; });
  if (claims_.size() == kMaxClaimedNames) claims_.erase(claims_.begin());
  claims_.push_back(std::move(latest));
}

void DumpOrigins::claim(const std::string& path, const FileStamp& noted) {
  if (FileStamp::of(path) == noted && origin_of(path) != DumpOrigin::kPlaced) claim(path);
  last_ = noted;
}

void DumpOrigins::record(const std::string& path, DumpOrigin origin) {
  claim(path);
  write_save_record(path, dump_record(origin, identify_dump(path)));
}

// An operator can replace the file at any moment, so the record takes its contents from the claim.
void DumpOrigins::record_outdated_sync(const std::string& path) const {
  const DumpTarget target(path);
  const bool needs_marker = target.has_marked_other_file(path);
  const auto claim = std::ranges::find(claims_, resolve_dump_path(path), &Claim::path);
  if (claim == claims_.end() || origin_of(path) != DumpOrigin::kFullSync) return;
  if (needs_marker) target.mark_as_own(path);
  write_save_record(path, dump_record(DumpOrigin::kOutdatedSync, claim->contents));
}

void DumpOrigins::start_record(const std::string& path) {
  if (!FileStamp::of(path) || read_save_record(path).empty())
    write_save_record(path, dump_record(DumpOrigin::kOwn, identify_dump(path)));
}

}  // namespace skein
