#include <skein/server/snapshots/dump_file.h>

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <utility>

#include <unistd.h>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/config/config.h>
#include <skein/disk/kept_copies.h>
#include <skein/server/log/log.h>
#include <skein/server/snapshots/loading.h>

#include "path_warnings.h"

namespace skein {

DumpFile::DumpFile(const Config& config, Log& log) : config_(config), log_(log) {
  const DumpTarget place(path());
  for (const KeptCopy& copy : find_copies(place.file())) kept_.push_back(place.directory() + copy.name);
}

std::string DumpFile::path() const { return folder() + config_->dbfilename; }

std::vector<std::string> DumpFile::kept_copies() const {
  std::vector<std::string> there;
  std::ranges::copy_if(kept_, std::back_inserter(there),
                       [](const std::string& copy) { return ::access(copy.c_str(), F_OK) == 0; });
  return there;
}

Result<void> DumpFile::make_room(const std::string& path) {
  if (!origins_.is_foreign(path)) return {};
  if (auto kept = origins_.make_room(path); !kept) return kept;
  log_copies(path, "which a full sync replaces, was not written by this server");
  return {};
}

Result<void> DumpFile::keep_original(const std::string& path) {
  // If the path is a symbolic link to a file that this server does not own, the target needs no copy, because
  // a save never modifies it.
  const std::string file = DumpTarget(path).file();
  const auto kept = keep_copy(file, read_wall_clock());
  if (!kept) return kept.error();
  log_copies(file, "which was only partly loaded, contains unsupported data");
  return {};
}

void DumpFile::note_copy(const std::string& path) {
  if (std::ranges::find(kept_, path) == kept_.end()) kept_.push_back(path);
}

void DumpFile::look_at_place() {
  claim_.reset();
  if (config_->dbfilename.empty()) return;
  claim_.emplace(folder(), config_->dbfilename);
  for (const std::string& warning : rdb_path_warnings(config_.settings(), path(), claim_->is_shared()))
    log_.warning(warning);
}

std::string DumpFile::find_dump() {
  const DumpTarget place(path());
  if (::access(place.whole_copy().c_str(), F_OK) != 0) return path();
  repair_mounted_dump();
  if (Loading::check_file(path(), load_options(true))) {
    if (place.kind() == DumpTarget::Kind::kMounted) ::unlink(place.whole_copy().c_str());
    return path();
  }
  log_.warning(fmt::format("{} is incomplete after an interrupted save: loading {} instead", path(),
                           place.whole_copy()));
  return place.whole_copy();
}

std::string DumpFile::folder() const {
  const std::string& dir = config_->dir;
  return dir.empty() || dir.back() == '/' ? dir : dir + "/";
}

RdbLoadOptions DumpFile::load_options(bool drops_expired) const {
  return {.now = read_wall_clock(),
          .drop_expired = drops_expired,
          .verify_checksum = config_->rdbchecksum,
          .allows_scraps = true};
}

DumpTarget DumpFile::place_of_next_dump() const {
  DumpTarget place(path());
  if (place.kind() == DumpTarget::Kind::kOtherLink) log_.warning(symlink_warning(path()));
  return place;
}

std::string DumpFile::explain_failed_save(const Error& error) const {
  return error.within(path()).message() + (DumpTarget(path()).kind() == DumpTarget::Kind::kMounted
                                               ? fmt::format(". {}", kMountedRdbAdvice)
                                               : std::string());
}

void DumpFile::repair_mounted_dump() {
  const DumpTarget place(path());
  if (!place.is_half_written()) return;
  const auto mended = place.copy_in();
  origins_.claim(path());
  if (!mended)
    log_.warning(fmt::format("Cannot repair the incomplete {}: {}", path(), mended.error().message()));
}

void DumpFile::note_saved(const std::string& path, DumpOrigin origin) {
  // `dbfilename` may have changed during a background save.
  origins_.record(DumpTarget(this->path()).file() == path ? this->path() : path, origin);
  log_copies(path,
             "which a save has replaced, was not written by this server or contained only expired keys");
}

// Logs the backup copies of the RDB file that have appeared since the last call. The directory is scanned for
// them, because a save's writer thread also makes copies and cannot log.
void DumpFile::log_copies(const std::string& path, std::string_view why) {
  const std::filesystem::path in = std::filesystem::path(path).parent_path();
  std::vector<std::string> found;
  for (const KeptCopy& copy : find_copies(path)) {
    found.push_back((in / copy.name).string());
    if (std::find(kept_.begin(), kept_.end(), found.back()) != kept_.end()) continue;
    log_.warning(fmt::format(
        "{}, {}. The original is kept as {}. Start a server with 'dbfilename {}' to recover its data, or delete it.",
        path, why, found.back(), copy.name));
  }
  kept_ = std::move(found);
}

}  // namespace skein
