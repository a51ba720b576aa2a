#include "state_store.h"

#include <sys/stat.h>
#include <unistd.h>
#include <cstring>

#include <fmt/format.h>

#include <skein/config/edited_text.h>
#include <skein/config/rewrite.h>
#include <skein/disk/file_mode.h>
#include <skein/disk/safe_file.h>

namespace skein {

namespace {

enum class Owner : std::uint8_t { kMissing, kThisUser, kOthers };

// Returns kThisUser only for a regular file that this process's user owns and no other user can write. Any
// other state file is untrusted, because the state names scripts to run and its directory may be
// world-writable, like /tmp.
Owner owner_of(const std::string& path) {
  struct stat facts{};
  if (::lstat(path.c_str(), &facts) != 0) return Owner::kMissing;
  const bool is_ours = S_ISREG(facts.st_mode) && facts.st_uid == ::geteuid() && (facts.st_mode & 022) == 0;
  return is_ours ? Owner::kThisUser : Owner::kOthers;
}

}  // namespace

Result<std::vector<ForeignLine>> SentinelStateStore::read(std::vector<ForeignLine> lines,
                                                          std::string& notice) {
  for (const ForeignLine& line : lines) configured_.push_back(line.words);
  const Owner owner = owner_of(state_file_);
  if (owner == Owner::kMissing) return lines;
  if (owner == Owner::kOthers) {
    notice = fmt::format("Ignoring {}: it must be a regular file that only this user can write", state_file_);
    return lines;
  }
  auto file = LockedFile::open(state_file_);
  if (!file) return file.error();
  const auto text = file->read();
  if (!text) return text.error();
  if (text->empty()) return lines;  // The file was created but never written.
  const auto merged = merge_sentinel_state(*text, configured_);
  if (!merged) return Error(fmt::format("{}: {}", state_file_, merged.error().message()));
  notice = fmt::format("Loading the Sentinel state from {}, saved while the configuration was not writable",
                       state_file_);
  lines.clear();
  for (const auto& statement : *merged) lines.push_back({statement, {state_file_, 0}});
  return lines;
}

Result<void> SentinelStateStore::write_config(const Statements& statements) const {
  // A deleted configuration file is not recreated, because the new one would lack all other settings.
  if (::access(config_file_.c_str(), W_OK) != 0) return Error(std::strerror(errno));
  auto file = LockedFile::open(config_file_);
  if (!file) return file.error();
  auto old_text = file->read();
  if (old_text) old_text = normalize_text(std::move(*old_text));
  if (!old_text) return old_text.error();
  return file->replace_whole(last_edit_(rewrite_sentinel_lines(*old_text, statements)));
}

Result<void> SentinelStateStore::save(const Statements& statements) {
  const auto written = write_config(statements);
  if (written) {
    configured_ = statements;
    trouble_.clear();
    return remove_state_file();
  }
  trouble_ = written.error().message();
  return write_state_file(statements);
}

// Deletes the state file once the configuration file is newer. Otherwise its stale contents would override
// the configuration at the next start.
Result<void> SentinelStateStore::remove_state_file() const {
  if (owner_of(state_file_) != Owner::kThisUser) return {};
  auto file = LockedFile::open(state_file_);
  return file ? file->remove() : file.error();
}

Result<void> SentinelStateStore::write_state_file(const Statements& statements) const {
  if (owner_of(state_file_) == Owner::kOthers)
    return Error(state_file_ + " must be a regular file that only this user can write");
  auto file = LockedFile::open(state_file_);
  if (!file) return file.error();
  // The state repeats auth-pass from the configuration file, which may be private.
  limit_mode(state_file_, kPrivateFileMode);
  return file->replace(write_sentinel_state(configured_, statements));
}

}  // namespace skein
