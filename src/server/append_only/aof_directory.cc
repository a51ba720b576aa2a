#include "aof_directory.h"

#include <filesystem>
#include <fstream>
#include <sstream>

#include <unistd.h>

#include <fmt/format.h>

#include <skein/base/checksums.h>
#include <skein/base/text.h>
#include <skein/disk/directory_sync.h>
#include <skein/disk/file_reader.h>
#include <skein/disk/kept_copies.h>
#include <skein/disk/new_file.h>
#include <skein/server/process/process.h>

namespace skein {

namespace {

namespace fs = std::filesystem;
using append_only::ListedFile;
using append_only::Manifest;

bool is_file(const std::string& path) {
  std::error_code failed;
  return fs::is_regular_file(path, failed);
}

Result<std::string> read_text(const std::string& path) {
  if (auto small = check_state_file_size(path); !small) return small.error();
  std::ifstream file(path, std::ios::binary);
  std::ostringstream text;
  text << file.rdbuf();
  if (!file) return Error("the file cannot be read").within(path);
  return std::move(text).str();
}

}  // namespace

AofDirectory::AofDirectory(const Settings& settings) : name_(settings.appendfilename) {
  std::error_code failed;
  const fs::path dir = fs::absolute(settings.dir.empty() ? "." : settings.dir, failed);
  legacy_ = (dir / name_).string();
  path_ = (dir / settings.appenddirname / "").string();
}

Result<void> AofDirectory::make() const {
  std::error_code failed;
  if (fs::create_directories(path_, failed)) return sync_folder_of(path_.substr(0, path_.size() - 1));
  if (failed) return Error(failed.message()).within(path_);
  return {};
}

std::string AofDirectory::lock_path() const { return fmt::format("{}.{}.lock", path_, name_); }

Result<LockFile> AofDirectory::lock() const {
  if (auto made = make(); !made) return made.error();
  const std::string path = lock_path();
  auto lock = LockFile::take(path);
  if (!lock) return lock.error();
  if (*lock) return std::move(**lock);
  const auto text = read_text(path);
  const std::string holder = text ? parse_lock_holder(*text) : "";
  // The error advises replacing the lock file with a copy instead of deleting it, because the lock file also
  // records whether the AOF is outdated and which RDB file belongs to this server.
  return Error(
      fmt::format("{0}: another server has locked this AOF{1}. Give each server its own `dir`, "
                  "`appenddirname` or `appendfilename`. Only if that server's machine is off and a file "
                  "server still holds its lock, remove the lock: cp -p {2} {2}.new && mv {2}.new {2}",
                  path, holder.empty() ? "" : fmt::format(" ({})", holder), shell_quote(path)));
}

std::uint64_t AofDirectory::size_of(const ListedFile& file) const {
  std::error_code failed;
  const auto size = fs::file_size(path_of(file), failed);
  return failed ? 0 : size;
}

std::string AofDirectory::find_later_file(const Manifest& manifest) const {
  const std::int64_t last = manifest.increments().empty() ? 0 : manifest.increments().back().seq;
  std::error_code failed;
  for (const auto& entry : fs::directory_iterator(path_, failed)) {
    std::string name = entry.path().filename().string();
    if (!name.starts_with(name_ + ".") || manifest.names(name)) continue;
    std::string_view suffix = std::string_view(name).substr(name_.size() + 1);
    const auto seq = parse_int64(take_until('.', suffix));
    if (seq && *seq > last && suffix == "incr.aof" && size_of({.name = name}) > 0) return name;
  }
  return {};
}

Result<std::optional<Manifest>> AofDirectory::read() const {
  if (!is_file(manifest_path())) return find_without_manifest();
  const auto text = read_text(manifest_path());
  if (!text) return text.error();
  auto manifest = Manifest::parse(name_, *text);
  if (!manifest) return manifest.error().within(manifest_path());
  if (manifest->empty()) return find_without_manifest();
  if (auto moved = finish_upgrade(*manifest); !moved) return moved.error();
  if (auto valid = check_files(*manifest); !valid) return valid.error();
  // A single-file AOF is moved into the directory by creating a hard link. If a server was killed before it
  // removed the link outside the directory, remove that link now.
  std::error_code failed;
  if (manifest->base() && fs::equivalent(legacy_, path_of(*manifest->base()), failed))
    fs::remove(legacy_, failed);
  return std::optional(std::move(*manifest));
}

Result<void> AofDirectory::check_files(const Manifest& manifest) const {
  const auto missing = [&](const ListedFile& file) {
    return Error(fmt::format(
        "{} cannot be read: No such file or directory. {} lists this file. Restore it to avoid losing data",
        path_of(file), manifest_path()));
  };
  if (manifest.base() && !is_file(path_of(*manifest.base()))) return missing(*manifest.base());
  for (const ListedFile& file : manifest.increments()) {
    if (!is_file(path_of(file))) return missing(file);
  }
  return {};
}

Result<std::optional<Manifest>> AofDirectory::find_without_manifest() const {
  if (is_file(legacy_) || is_file(path_ + name_)) return take_over();
  // An empty manifest means that the other files in the directory were never completed.
  if (is_file(manifest_path())) return std::optional<Manifest>();
  std::error_code failed;
  for (const auto& entry : fs::directory_iterator(path_, failed)) {
    const std::string found = entry.path().filename().string();
    if (!found.starts_with(name_ + ".") || !copy_of(found, name_).empty()) continue;
    return Error(
        fmt::format("Found the AOF file {}, but its manifest {} is missing. Restore the "
                    "manifest, or move the directory away to start without its data",
                    entry.path().string(), manifest_path()));
  }
  return std::optional<Manifest>();
}

// Completes the upgrade of a single-file AOF if another server wrote the manifest but exited before it moved
// the file.
Result<void> AofDirectory::finish_upgrade(const Manifest& manifest) const {
  const bool is_elsewhere =
      manifest.base() && manifest.base()->name == name_ && !is_file(path_ + name_) && is_file(legacy_);
  return is_elsewhere ? move_in() : Result<void>();
}

Result<void> AofDirectory::move_in() const {
  std::error_code failed;
  fs::create_hard_link(legacy_, path_ + name_, failed);
  if (failed) fs::rename(legacy_, path_ + name_, failed);
  if (failed) return Error(failed.message()).within(fmt::format("moving {} to {}", legacy_, path_));
  return {};
}

// Moves a single-file AOF from before Redis 7 into the AOF directory, and writes a manifest for it. Where
// hard links work, the file also stays at its old path until the manifest has been written.
Result<std::optional<Manifest>> AofDirectory::take_over() const {
  std::error_code failed;
  if (auto made = make(); !made) return made.error();
  if (is_file(legacy_) && !fs::equivalent(legacy_, path_ + name_, failed)) {
    if (is_file(path_ + name_)) {
      return Error(fmt::format("{} and {} both exist without a manifest. Move the outdated AOF away", legacy_,
                               path_ + name_));
    }
    if (auto moved = move_in(); !moved) return moved.error();
  }
  Manifest manifest(name_);
  manifest.take_over(name_);
  if (auto written = write(manifest); !written) return written.error();
  fs::remove(legacy_, failed);
  return std::optional(std::move(manifest));
}

Result<void> AofDirectory::write(const Manifest& manifest) const {
  if (auto made = make(); !made) return made;
  Manifest written_now = manifest;
  written_now.set_boot(boot_id());
  // Fsync the directory first, so that the listed files are on disk before the manifest is.
  if (auto synced = sync_directory(path_); !synced) return synced;
  auto file = NewFile::create(fmt::format("{}temp-{}.manifest", path_, name_), false);
  if (!file) return file.error();
  if (auto written = file->write(written_now.text()); !written)
    return written.error().within(manifest_path());
  if (auto committed = file->commit(manifest_path()); !committed)
    return committed.error().within(manifest_path());
  return {};
}

std::uint64_t AofDirectory::fingerprint(const Manifest& manifest) const {
  std::string text;
  if (manifest.base()) text = fmt::format("{} {}\n", manifest.base()->name, size_of(*manifest.base()));
  for (const ListedFile& file : manifest.increments())
    text += fmt::format("{} {}\n", file.name, size_of(file));
  return crc64(0, text);
}

std::uint64_t AofDirectory::stamp(const Manifest& manifest) const {
  std::uint64_t hash = fingerprint(manifest);
  const auto add = [&](const ListedFile& file) {
    hash = crc64(hash, std::to_string(FileStamp::of(path_of(file)).value_or(FileStamp{}).changed));
  };
  if (manifest.base()) add(*manifest.base());
  for (const ListedFile& file : manifest.increments()) add(file);
  return hash;
}

std::optional<LockRecord> AofDirectory::peek_record() const {
  const auto text = read_text(lock_path());
  return text ? LockRecord::parse(*text) : std::nullopt;
}

Result<std::string> AofDirectory::keep(const Manifest& manifest, UnixMillis now, CopyKind kind) const {
  AofDirectory copy = *this;
  copy.name_ = new_copy_name(path_ + name_, now, kind);
  Manifest listed = copy.empty_manifest();
  const auto link = [&](const ListedFile& from, const ListedFile& to) -> Result<void> {
    std::error_code failed;
    fs::create_hard_link(path_of(from), path_of(to), failed);
    if (failed) return Error(failed.message()).within(path_of(to));
    return {};
  };
  Result<void> done;
  if (manifest.base())
    done = link(*manifest.base(), listed.replace_base(manifest.base()->name.ends_with(".rdb"), 0));
  for (const ListedFile& file : manifest.increments()) {
    if (done) done = link(file, listed.add_incr_file());
  }
  if (done) done = copy.write(listed);
  if (!done) {
    // Remove the links created so far, because they are not a complete AOF.
    if (listed.base()) copy.remove({*listed.base()});
    copy.remove(listed.increments());
    return done.error();
  }
  limit_copies(path_ + name_, kind);
  return path_ + copy.name_;
}

// Returns whether `keep` has already made a backup copy of these files, judging by the number of hard links
// to the last incremental file. The base file's link count proves nothing, because it may be linked to the
// RDB file.
bool AofDirectory::is_kept(const Manifest& manifest) const {
  std::error_code failed;
  return !manifest.increments().empty() &&
         fs::hard_link_count(path_of(manifest.increments().back()), failed) > 1 && !failed;
}

std::vector<std::string> AofDirectory::kept() const {
  std::vector<std::string> paths;
  for (const KeptCopy& copy : find_copies(path_ + name_)) paths.push_back(path_ + copy.name);
  return paths;
}

void AofDirectory::remove(const std::vector<ListedFile>& files) const {
  std::error_code ignored;
  for (const ListedFile& file : files) fs::remove(path_of(file), ignored);
}

}  // namespace skein
