#include <skein/server/snapshots/dump_keeper.h>

#include <algorithm>

#include <skein/base/clock.h>
#include <skein/disk/kept_copies.h>

namespace skein {

namespace {

// Remember enough files for deployments that change dbfilename every hour and reuse the names after a week.
constexpr std::size_t kMostKnown = 200;

}  // namespace

void DumpKeeper::note(const std::string& path, std::optional<std::uint64_t> keys) {
  if (const auto file = FileStamp::of(path)) add({*file, keys});
}

void DumpKeeper::add(const Known& known) {
  std::erase_if(known_, [&](const Known& one) { return one.file == known.file; });
  if (known_.size() == kMostKnown) known_.erase(known_.begin());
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

OldDump DumpKeeper::judge(const std::string& path) const {
  const auto file = FileStamp::of(path);
  return !file || file->size == 0 || find(path) != nullptr ? OldDump::kMayGo : OldDump::kOfOthers;
}

OldDump DumpKeeper::judge(const std::string& path, std::uint64_t keys, const NewDataSet& by) const {
  if (const OldDump own = judge(path); own != OldDump::kMayGo) return own;
  const Known* known = find(path);
  if (known == nullptr || by.has_ours) return OldDump::kMayGo;
  const std::uint64_t most = std::max(keys, known->keys.value_or(0));
  return is_fuller({.keys = most}, {.keys = by.keys}) ? OldDump::kFuller : OldDump::kMayGo;
}

Result<void> DumpKeeper::make_room(const std::string& path) const {
  if (judge(path) == OldDump::kMayGo) return {};
  const auto kept = keep_copy(path, read_wall_clock());
  return kept ? Result<void>() : kept.error();
}

}  // namespace skein
