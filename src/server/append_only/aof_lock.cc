#include "aof_lock.h"

#include <filesystem>
#include <utility>

#include <unistd.h>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/server/process/process.h>

namespace skein {

namespace fs = std::filesystem;
using append_only::Manifest;

Result<void> AofLock::take(const AofDirectory& folder) {
  release();
  auto lock = folder.lock();
  if (!lock) return lock.error();
  lock_.emplace(std::move(*lock));
  dir_ = folder;
  const auto note = LockRecord::parse(lock_->read());
  has_record_ = note.has_value();
  record_ = note.value_or(LockRecord{});
  if (record_.replaced && is_rdb_newer()) record_.replaced->is_in_dump = true;
  // Ignore a write error, as on a full disk. The lock works even if the file does not name its holder.
  (void)lock_->write(encode_lock_file(has_record_ ? std::optional(record_) : std::nullopt, host_name(),
                                      ::getpid()),
                     record_.replaced.has_value());
  kept_ = folder.kept();
  return {};
}

// Returns whether the RDB file is newer than the lock file. That can happen because the lock file does not
// record saves while the AOF is off. File timestamps advance only every few milliseconds, so the two may be
// equal. The RDB file then counts as newer, unless it is the file that the lock file records.
bool AofLock::is_rdb_newer() const {
  const auto dump = FileStamp::of(snapshots_.path());
  const auto noted = FileStamp::of(dir_->lock_path());
  if (!dump || !noted) return false;
  return dump->changed > noted->changed || (dump->changed == noted->changed && dump != record_.dump);
}

void AofLock::release() {
  lock_.reset();
  unpreserved_.reset();
}

void AofLock::write(bool sync) {
  if (!lock_) return;
  if (auto written = lock_->write(encode_lock_file(record_, host_name(), ::getpid()), sync); !written)
    logger_.warning(
        fmt::format("Can't update the AOF lock file in {}: {}", dir_->path(), written.error().message()));
}

void AofLock::adopt_rdb() {
  if (!has_record_) snapshots_.dumps().claim(snapshots_.path());
  if (record_.dump) snapshots_.dumps().claim(snapshots_.path(), *record_.dump);
  record_.dump = snapshots_.dumps().last();
  write(record_.replaced.has_value());
}

void AofLock::record_rdb() {
  const auto last = snapshots_.dumps().last();
  if (last == record_.dump) return;
  record_.dump = last;
  if (record_.replaced) record_.replaced->is_in_dump = true;
  write(record_.replaced.has_value());
}

StartupFiles AofLock::describe(const Manifest& manifest) const {
  const auto rdb = FileStamp::of(snapshots_.path());
  StartupFiles files{.appendonly = true, .aof = AofState::kCurrent, .has_rdb = rdb && rdb->size > 0};
  if (record_.replaced && record_.replaced->files == dir_->fingerprint(manifest)) {
    files.aof = AofState::kReplaced;
    files.rdb_is_later = record_.replaced->is_in_dump;
  } else if (record_.continued && record_.continued->is_later &&
             record_.continued->files == dir_->stamp(manifest)) {
    files.aof = AofState::kAbandoned;
    files.rdb_is_later = rdb == record_.continued->rdb;
  }
  return files;
}

void AofLock::mark_outdated(const Manifest& manifest, bool is_in_dump) {
  record_ = {.dump = snapshots_.dumps().last(),
             .replaced = LockRecord::Replaced{.files = dir_->fingerprint(manifest), .is_in_dump = is_in_dump},
             .stays_on = record_.stays_on};
  write(true);
}

// Removes the lock file's "AOF is outdated" marker without an fsync. If a crash brings the marker back, it
// has no effect, because its fingerprint does not match the new AOF files.
void AofLock::clear_outdated() {
  unpreserved_.reset();
  if (std::exchange(record_.replaced, std::nullopt)) write(false);
}

void AofLock::mark_continued(const LockRecord::Continued& marker) {
  record_rdb();
  record_.continued = marker;
  write(marker.is_later);
}

void AofLock::set_stays_on(bool stays_on) {
  if (std::exchange(record_.stays_on, stays_on) != stays_on) write(true);
}

bool AofLock::keep(const Manifest& manifest) {
  const auto copy = dir_->keep(manifest, read_wall_clock(), kind_);
  kept_ = dir_->kept();
  if (!copy) {
    logger_.warning(fmt::format("Can't keep a copy of the previous AOF: {}", copy.error().message()));
    return false;
  }
  if (kind_ == CopyKind::kTail) return true;  // The notice about the tail names the copy.
  logger_.warning(
      fmt::format("The previous AOF is kept as {}.*. Start a server with 'appendfilename "
                  "{}' to recover its data, or delete these files if you do not need it.",
                  *copy, fs::path(*copy).filename().string()));
  return true;
}

void AofLock::preserve_once(const Manifest& manifest, CopyKind kind) {
  kind_ = kind;
  unpreserved_.reset();
  if (!dir_->is_kept(manifest) && !keep(manifest) && kind != CopyKind::kTail) unpreserved_ = manifest;
}

void AofLock::retry_preserve(Manifest& next) {
  if (!unpreserved_ || keep(*unpreserved_)) return unpreserved_.reset();
  std::string names;
  for (const append_only::ListedFile& file : next.history()) names += ' ' + file.name;
  logger_.warning(
      fmt::format("The old AOF files remain in {} without a manifest. Delete them if not needed:{}",
                  dir_->path(), names));
  next.forget_history();
}

std::vector<std::string> AofLock::kept() const {
  std::vector<std::string> there = kept_;
  std::erase_if(there, [](const std::string& path) {
    std::error_code unknown;
    return !fs::exists(path + ".manifest", unknown);
  });
  return there;
}

}  // namespace skein
