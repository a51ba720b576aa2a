#include "rdb_check.h"

#include <array>
#include <cstdio>
#include <string_view>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/disk/file_reader.h>
#include <skein/keyspace/access_clock.h>
#include <skein/persist/rdb_loader.h>

namespace skein {

namespace {

void tell(std::uint64_t offset, std::string_view what) { fmt::print("[offset {}] {}\n", offset, what); }

Result<void> read_all(const FileReader& file, RdbLoader& loader) {
  std::array<char, 256UL * 1024> piece;
  for (std::uint64_t at = 0;;) {
    const auto got = file.read_next(piece);
    if (!got) return got.error();
    if (*got == 0) return loader.finish();
    if (auto fed = loader.feed({piece.data(), *got}); !fed) return fed;
    at += *got;
    if (loader.is_complete() && loader.offset() < at) return {};
  }
}

}  // namespace

std::optional<std::uint64_t> check_rdb_file(const std::string& path, const std::string& shown,
                                            bool may_go_on) {
  tell(0, "Checking RDB file " + shown);
  const auto file = FileReader::open(path);
  if (!file) {
    fmt::print("{}\n", file.error().message());
    return std::nullopt;
  }
  RdbLoader loader(nullptr,
                   {.now = read_wall_clock(), .may_go_on = may_go_on, .allows_scraps = true, .tell = tell});
  const auto outcome = read_all(*file, loader);
  if (outcome) {
    if (loader.scraps() > 0)
      tell(loader.offset() - loader.scraps(),
           fmt::format("{} bytes behind the end are passed over", loader.scraps()));
    tell(loader.offset(), "\\o/ RDB looks OK! \\o/");
  } else {
    fmt::print("--- RDB ERROR DETECTED ---\n");
    tell(loader.offset(), outcome.error().message());
    if (loader.cannot_hold())
      fmt::print(
          "That is no damage: check and load the file with a server of the kind that has written it\n");
  }
  fmt::print("[info] {} keys read\n[info] {} expires\n[info] {} already expired\n",
             loader.loaded() + loader.expired(), loader.expiring(), loader.expired());
  std::fflush(stdout);
  return outcome ? std::optional(loader.offset()) : std::nullopt;
}

}  // namespace skein
