#include "rdb_check.h"

#include <array>
#include <cstdio>
#include <string_view>

#include <fmt/format.h>

#include <skein/base/checksums.h>
#include <skein/base/clock.h>
#include <skein/disk/file_reader.h>
#include <skein/persist/rdb_loader.h>

namespace skein {

namespace {

void print_at_offset(std::uint64_t offset, std::string_view what) {
  fmt::print("[offset {}] {}\n", offset, what);
}

struct Reading {
  Result<void> outcome;
  std::uint64_t size = 0;         // The number of bytes read.
  bool checksum_matches = false;  // The file's trailing checksum is correct, although parsing failed.
};

// Feeds the file to `loader`. After a parse error, the rest of the file is only checksummed.
Reading read_all(const FileReader& file, RdbLoader& loader) {
  std::array<char, 256UL * 1024> piece;
  Reading reading;
  std::uint64_t sum = 0;
  for (;;) {
    const auto got = file.read_next(piece);
    if (!got) return {got.error()};
    if (*got == 0) break;
    sum = crc64(sum, {piece.data(), *got});
    reading.size += *got;
    if (reading.outcome) reading.outcome = loader.feed({piece.data(), *got});
    if (loader.is_complete() && loader.offset() < reading.size) return reading;
    if (!reading.outcome && !loader.cannot_hold() && loader.is_tested()) return reading;
  }
  if (reading.outcome) reading.outcome = loader.finish();
  // The CRC-64 of data followed by its own checksum is 0.
  reading.checksum_matches = sum == 0 && (loader.cannot_hold() || !loader.is_tested());
  return reading;
}

void print_success(const RdbLoader& loader) {
  if (loader.scraps() > 0)
    print_at_offset(loader.offset() - loader.scraps(),
                    fmt::format("Ignoring {} bytes after the end of the RDB data", loader.scraps()));
  print_at_offset(loader.offset(), "\\o/ RDB looks OK! \\o/");
  for (const std::string& remark : loader.remarks()) fmt::print("[info] {}\n", remark);
  if (const std::string skipped = loader.skipped(); !skipped.empty()) {
    fmt::print("[info] Unsupported data; Skein loads the rest only with 'rdb-skip-unsupported yes': {}\n",
               skipped);
  }
}

void print_failure(const RdbLoader& loader, const Reading& reading) {
  if (!reading.checksum_matches && !loader.cannot_hold()) fmt::print("--- RDB ERROR DETECTED ---\n");
  print_at_offset(loader.offset(), reading.outcome.error().message());
  if (reading.checksum_matches) {
    fmt::print(
        "The file is not corrupt: its checksum is correct. Load it with the server version that wrote it\n");
  } else if (loader.cannot_hold()) {
    fmt::print(
        "The file may be intact, but no checksum confirms that. Check it with the server version that wrote it\n");
  }
}

}  // namespace

std::optional<std::uint64_t> check_rdb_file(const std::string& path, const std::string& shown,
                                            bool may_go_on) {
  print_at_offset(0, "Checking RDB file " + shown);
  const auto file = FileReader::open(path);
  if (!file) {
    fmt::print("{}\n", file.error().message());
    return std::nullopt;
  }
  RdbLoader loader(nullptr, {.now = read_wall_clock(),
                             .may_go_on = may_go_on,
                             .allows_scraps = true,
                             .skips_unsupported = true,
                             .tell = print_at_offset});
  const Reading reading = read_all(*file, loader);
  reading.outcome ? print_success(loader) : print_failure(loader, reading);
  fmt::print("[info] {} keys read\n[info] {} expires\n[info] {} already expired\n",
             loader.loaded() + loader.expired(), loader.expiring(), loader.expired());
  std::fflush(stdout);
  if (reading.outcome) return loader.offset();
  return reading.checksum_matches ? std::optional(reading.size) : std::nullopt;
}

}  // namespace skein
