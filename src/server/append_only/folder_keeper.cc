#include "folder_keeper.h"

#include <filesystem>
#include <utility>

#include <unistd.h>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/server/process/process.h>
#include <skein/server/snapshots/dump_keeper.h>

namespace skein {

namespace fs = std::filesystem;
using append_only::Manifest;

Result<void> FolderKeeper::take(const AppendFolder& folder) {
  release();
  auto lock = folder.lock();
  if (!lock) return lock.error();
  lock_.emplace(std::move(*lock));
  folder_ = folder;
  const auto note = FolderNote::parse(lock_->read());
  has_note_ = note.has_value();
  note_ = note.value_or(FolderNote{});
  if (note_.replaced && is_dump_newer()) note_.replaced->is_in_dump = true;
  // Ignore a write error, as on a full disk. The lock works even if the file does not name its holder.
  (void)lock_->write(text_of_lock_file(has_note_ ? std::optional(note_) : std::nullopt, host_name(),
                                       ::getpid()),
                     note_.replaced.has_value());
  kept_ = folder.kept();
  return {};
}

// Returns true if the RDB file is newer than the lock file, which happens because saves are not recorded
// while the AOF is off. File timestamps advance only every few milliseconds, so on a tie the RDB file counts
// as newer unless it is the recorded one.
bool FolderKeeper::is_dump_newer() const {
  const auto dump = FileStamp::of(snapshots_.path());
  const auto noted = FileStamp::of(folder_->lock_path());
  if (!dump || !noted) return false;
  return dump->changed > noted->changed || (dump->changed == noted->changed && dump != note_.dump);
}

void FolderKeeper::release() {
  lock_.reset();
  owed_.reset();
}

void FolderKeeper::write(bool sync) {
  if (!lock_) return;
  if (auto written = lock_->write(text_of_lock_file(note_, host_name(), ::getpid()), sync); !written)
    logger_.warning(
        fmt::format("Can't update the AOF lock file in {}: {}", folder_->path(), written.error().message()));
}

void FolderKeeper::know_dump() {
  if (!has_note_) snapshots_.dumps().note(snapshots_.path(), std::nullopt);
  if (note_.dump) snapshots_.dumps().note(*note_.dump);
  note_.dump = snapshots_.dumps().last();
  write(note_.replaced.has_value());
}

void FolderKeeper::note_dump() {
  const auto last = snapshots_.dumps().last();
  if (last == note_.dump) return;
  note_.dump = last;
  if (note_.replaced) note_.replaced->is_in_dump = true;
  write(note_.replaced.has_value());
}

bool FolderKeeper::is_replaced(const Manifest& manifest) const {
  return note_.replaced && note_.replaced->files == folder_->fingerprint(manifest);
}

void FolderKeeper::note_replaced(const Manifest& manifest, bool is_in_dump) {
  note_ = {.dump = snapshots_.dumps().last(),
           .replaced =
               FolderNote::Replaced{.files = folder_->fingerprint(manifest), .is_in_dump = is_in_dump}};
  write(true);
}

// No fsync is needed, because a stale marker does not match the fingerprint of the new files.
void FolderKeeper::forget_replaced() {
  owed_.reset();
  if (std::exchange(note_.replaced, std::nullopt)) write(false);
}

bool FolderKeeper::dump_has_data() const {
  const auto dump = FileStamp::of(snapshots_.path());
  return note_.replaced && note_.replaced->is_in_dump && dump && dump->size > 0;
}

bool FolderKeeper::keep(const Manifest& manifest) {
  const auto copy = folder_->keep(manifest, read_wall_clock());
  kept_ = folder_->kept();
  if (!copy) {
    logger_.warning(fmt::format("Can't keep a copy of the previous AOF: {}", copy.error().message()));
    return false;
  }
  logger_.warning(
      fmt::format("The previous AOF is kept as {}.*. Start a server with 'appendfilename "
                  "{}' to recover its data, or delete these files if you do not need it.",
                  *copy, fs::path(*copy).filename().string()));
  return true;
}

void FolderKeeper::keep_once(const Manifest& manifest) {
  owed_.reset();
  if (!folder_->is_kept(manifest) && !keep(manifest)) owed_ = manifest;
}

void FolderKeeper::keep_owed_copy(Manifest& next) {
  if (!owed_ || keep(*owed_)) return owed_.reset();
  std::string names;
  for (const append_only::ListedFile& file : next.history()) names += ' ' + file.name;
  logger_.warning(
      fmt::format("The old AOF files remain in {} without a manifest. Delete them if not needed:{}",
                  folder_->path(), names));
  next.forget_history();
}

std::vector<std::string> FolderKeeper::kept() const {
  std::vector<std::string> there = kept_;
  std::erase_if(there, [](const std::string& path) {
    std::error_code unknown;
    return !fs::exists(path + ".manifest", unknown);
  });
  return there;
}

}  // namespace skein
