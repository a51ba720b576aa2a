#include <skein/server/snapshots/dump_keeper.h>

#include <algorithm>

#include <skein/base/clock.h>
#include <skein/disk/kept_copies.h>
#include <skein/disk/save_record.h>

namespace skein {

namespace {

// The number of RDB files that this server remembers as its own. It is enough for a deployment that changes
// dbfilename every hour and reuses the names after a week.
constexpr std::size_t kMaxKnown = 200;

}  // namespace

void DumpKeeper::note(const std::string& path) {
  if (const auto file = FileStamp::of(path)) note(*file);
}

void DumpKeeper::note(const FileStamp& file) {
  std::erase(known_, file);
  if (known_.size() == kMaxKnown) known_.erase(known_.begin());
  known_.push_back(file);
}

std::optional<FileStamp> DumpKeeper::last() const {
  return known_.empty() ? std::nullopt : std::optional(known_.back());
}

OldDump DumpKeeper::check(const std::string& path) const {
  const auto file = FileStamp::of(path);
  return !file || file->size == 0 || std::ranges::find(known_, *file) != known_.end() ? OldDump::kReplaceable
                                                                                      : OldDump::kForeign;
}

Result<void> DumpKeeper::make_room(const std::string& path) const {
  if (check(path) == OldDump::kReplaceable) return {};
  const bool is_placed = find_dump_origin(path) == DumpOrigin::kPlaced;
  const auto kept =
      keep_copy(path, read_wall_clock(), is_placed ? CopyKind::kPlacedFile : CopyKind::kLastCopy);
  return kept ? Result<void>() : kept.error();
}

}  // namespace skein
