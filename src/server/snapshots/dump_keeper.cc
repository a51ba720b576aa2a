#include <skein/server/snapshots/dump_keeper.h>

#include <algorithm>

#include <skein/base/clock.h>
#include <skein/disk/kept_copies.h>

namespace skein {

namespace {

// The number of RDB files that this server remembers as its own. It is enough for a deployment that changes
// dbfilename every hour and reuses the names after a week.
constexpr std::size_t kMaxKnown = 200;

}  // namespace

void DumpKeeper::note(const std::string& path, std::optional<std::uint64_t> keys) {
  if (const auto file = FileStamp::of(path)) add({*file, keys});
}

void DumpKeeper::add(const Known& known) {
  std::erase_if(known_, [&](const Known& one) { return one.file == known.file; });
  if (known_.size() == kMaxKnown) known_.erase(known_.begin());
  known_.push_back(known);
}

std::optional<FileStamp> DumpKeeper::last() const {
  return known_.empty() ? std::nullopt : std::optional(known_.back().file);
}

const DumpKeeper::Known* DumpKeeper::find(const std::string& path) const {
  const auto file = FileStamp::of(path);
  const auto found =
      std::find_if(known_.begin(), known_.end(), [&](const Known& one) { return one.file == file; });
  return found == known_.end() ? nullptr : &*found;
}

OldDump DumpKeeper::check(const std::string& path) const {
  const auto file = FileStamp::of(path);
  return !file || file->size == 0 || find(path) != nullptr ? OldDump::kReplaceable : OldDump::kForeign;
}

OldDump DumpKeeper::check(const std::string& path, std::uint64_t keys, const NewDataSet& by) const {
  if (const OldDump own = check(path); own != OldDump::kReplaceable) return own;
  const Known* known = find(path);
  if (known == nullptr || by.has_ours) return OldDump::kReplaceable;
  const std::uint64_t most = std::max(keys, known->keys.value_or(0));
  return has_more_data({.keys = most}, {.keys = by.keys}) ? OldDump::kHasMoreKeys : OldDump::kReplaceable;
}

Result<void> DumpKeeper::make_room(const std::string& path) const {
  if (check(path) == OldDump::kReplaceable) return {};
  const auto kept = keep_copy(path, read_wall_clock());
  return kept ? Result<void>() : kept.error();
}

}  // namespace skein
