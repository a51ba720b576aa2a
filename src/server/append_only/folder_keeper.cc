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
  // The lock is good without its holder's name, for which a full disk may have no room.
  (void)lock_->write(text_of_lock_file(has_note_ ? std::optional(note_) : std::nullopt, host_name(),
                                       ::getpid()),
                     note_.replaced.has_value());
  kept_ = folder.kept();
  return {};
}

// Than the note: with the append-only file switched off nobody notes what is saved. The kernel's clock for
// files ticks every few milliseconds: of two changes in one tick the dump that is noted was the first.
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
        fmt::format("Can't note in {} what its files hold: {}", folder_->path(), written.error().message()));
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

// By their names the old files are void anyway, whether or not this gets to the disk.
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
    logger_.warning(fmt::format("Can't keep what the append-only files held: {}", copy.error().message()));
    return false;
  }
  logger_.warning(fmt::format(
      "What the append-only files held is kept as {}.*. Start a server with 'appendfilename {}' to get at its data, or "
      "delete them.",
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
      fmt::format("They stay in {}, where no manifest names them any more, until somebody deletes them:{}",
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
