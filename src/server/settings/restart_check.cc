#include "restart_check.h"

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>

#include <skein/disk/dump_target.h>
#include <skein/disk/file_stamp.h>
#include <skein/disk/writable.h>
#include <skein/doctor/condition.h>
#include <skein/server/dry_start.h>
#include <skein/server/log/log.h>
#include <skein/server/replication/replication.h>

#include "process_info.h"
#include "roles/role.h"
#include "setting_effects.h"

namespace skein {

namespace {

// The cause of an error can be outside the files, such as a missing certificate.
constexpr seconds kStartErrorInterval{10};

std::pair<std::uint64_t, std::int64_t> exact_stamp(const std::string& path) {
  const FileStamp stamp = FileStamp::of(path).value_or(FileStamp{});
  return {stamp.size, stamp.changed};
}

}  // namespace

RestartCheck::RestartCheck(Parts parts, const LoadedConfig& loaded)
    : parts_(parts), configured_dir_(parts.settings.dir) {
  watch(loaded);
  for (WatchedFile& file : files_) file.stamp = exact_stamp(file.path);
}

// A stamp must date from before its file was read, because an editor may have finished writing since then.
// A newly included file has no such stamp, and is therefore read once more.
void RestartCheck::watch(const LoadedConfig& loaded) {
  const std::vector<WatchedFile> before = std::exchange(files_, {});
  const auto add = [&](const std::string& path) {
    const auto known = std::ranges::find(before, path, &WatchedFile::path);
    files_.push_back(known != before.end() ? *known : WatchedFile{path, {}});
  };
  if (!parts_.process.config_file.empty()) add(parts_.process.config_file);
  std::vector<std::string> paths = loaded.searched_directories;
  for (const FileRead& file : loaded.files) paths.push_back(file.path);
  for (const std::string& path : paths) {
    // A relative path depends on whether `dir` came before the line that names it.
    for (const std::string& base : {parts_.process.start_directory, configured_dir_})
      add((std::filesystem::path(base) / path).string());
  }
}

void RestartCheck::update(MonoTime now) {
  if (parts_.role.is_sentinel()) return;
  unwritable_ = find_unwritable();
  bool is_due = !start_error_.empty() && now - checked_at_ >= kStartErrorInterval;
  for (WatchedFile& file : files_) {
    const auto stamp = exact_stamp(file.path);
    is_due = std::exchange(file.stamp, stamp) != stamp || is_due;
  }
  if (!is_due) return;
  checked_at_ = now;
  check_files();
}

void RestartCheck::check_files() {
  // A pipe cannot be read twice, and opening it could block.
  const auto is_special = [](const WatchedFile& file) {
    std::error_code unknown;
    return std::filesystem::is_other(file.path, unknown) || file.path.starts_with("/dev/fd/") ||
           file.path.starts_with("/proc/") || file.path == "/dev/stdin";
  };
  if (std::ranges::any_of(files_, is_special)) return;
  const ProcessInfo& process = parts_.process;
  auto loaded = parts_.effects.load_files();
  Result<void> checked = loaded ? check_with_commands(*loaded, process.command_line) : loaded.error();
  if (loaded) {
    configured_dir_ = loaded->config->dir;
    watch(*loaded);
  }
  const bool is_parsed = checked.has_value();
  // dry_start() enters the configured directory.
  if (checked && configured_dir_ == parts_.settings.dir)
    checked = dry_start(*loaded, process.command_line, process.start_directory);
  const std::string error = checked ? "" : checked.error().message();
  if (std::exchange(logged_error_, error) != error && !error.empty())
    parts_.log.warning("This server would not start with its present configuration files: " + error);
  // The finding is sent on the cluster bus, and a syntax error can quote part of a password.
  const std::string place = error.substr(0, error.find(' '));
  const bool is_line = place.find(':') + 1 < place.size() && place.find(':') != std::string::npos;
  start_error_ = is_parsed ? error
                           : "the log has the error" +
                                 (is_line ? " in " + place.substr(0, place.find_last_not_of(':') + 1) : "");
}

// Returns a directory or file that this server needs to write but cannot, or an empty string.
std::string RestartCheck::find_unwritable() const {
  const Settings& settings = parts_.settings;
  const bool replicates = parts_.role.is_replica() || parts_.replication.replicas().count() > 0;
  const bool writes_rdb =
      !settings.save.empty() || (replicates && settings.repl_diskless_load == DisklessLoad::kDisabled);
  const std::filesystem::path dir(settings.dir);
  if (writes_rdb && !can_write_directory(settings.dir) &&
      !can_write_directory(DumpTarget((dir / settings.dbfilename).string()).directory()))
    return settings.dir;
  if (std::string aof = dir / settings.appenddirname; settings.appendonly && !can_write_directory(aof))
    return aof;
  if (std::string nodes = dir / settings.cluster_config_file;
      parts_.role.is_on_bus() && !check_writable(nodes))
    return nodes;
  return {};
}

bool RestartCheck::has_moved() const {
  const Settings& settings = parts_.settings;
  return configured_dir_ != settings.dir && (settings.appendonly || !settings.save.empty());
}

void RestartCheck::fill(NodeCondition& node) const {
  node.start_error = start_error_;
  node.has_failed_reload = parts_.effects.has_failed_reload();
  node.unwritable_path = unwritable_;
  if (has_moved()) node.configured_folder = configured_dir_;
}

}  // namespace skein
