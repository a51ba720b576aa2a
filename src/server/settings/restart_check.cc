#include "restart_check.h"

#include <algorithm>
#include <filesystem>
#include <mutex>
#include <optional>

#include <fmt/format.h>
#include <asio/post.hpp>

#include <skein/base/quiet_thread.h>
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

std::vector<std::string> paths_read_for(const LoadedConfig& loaded) {
  std::vector<std::string> paths = loaded.searched_directories;
  for (const FileRead& file : loaded.files) {
    // Without a configuration file, the path is empty and would name the data directory.
    if (!file.path.empty()) paths.push_back(file.path);
  }
  return paths;
}

}  // namespace

// One check. Its thread is never joined, because a name lookup cannot be cancelled, so it has its own copy of
// everything that it reads.
struct RestartCheck::Job {
  ProcessInfo process;
  std::string working_directory;
  RestartCheck* owner = nullptr;  // Only the main thread sets it to null, under `mutex`.
  std::mutex mutex;

  std::optional<std::string> configured_dir;  // It is set if the files could be loaded.
  std::vector<std::string> paths;
  bool is_parsed = false;
  std::string error;

  void run() {
    auto loaded = SettingEffects::load_files(process);
    Result<void> checked = loaded ? check_with_commands(*loaded, process.command_line) : loaded.error();
    if (loaded) {
      configured_dir = loaded->config->dir;
      paths = paths_read_for(*loaded);
    }
    is_parsed = checked.has_value();
    if (checked && configured_dir == working_directory)
      checked = dry_start_here(*loaded, process.command_line, process.start_directory);
    if (!checked) error = checked.error().message();
  }
};

RestartCheck::RestartCheck(Parts parts, const LoadedConfig& loaded)
    : parts_(parts), configured_dir_(parts.settings.dir) {
  watch(paths_read_for(loaded));
  for (WatchedFile& file : files_) file.stamp = exact_stamp(file.path);
}

RestartCheck::~RestartCheck() {
  if (job_ == nullptr) return;
  const std::scoped_lock lock(job_->mutex);
  job_->owner = nullptr;
}

// A stamp must date from before its file was read, because an editor may have finished writing since then.
// A newly included file has no such stamp, and is therefore read once more.
void RestartCheck::watch(const std::vector<std::string>& paths) {
  const std::vector<WatchedFile> before = std::exchange(files_, {});
  const auto add = [&](const std::string& path) {
    const auto known = std::ranges::find(before, path, &WatchedFile::path);
    files_.push_back(known != before.end() ? *known : WatchedFile{path, {}});
  };
  if (!parts_.process.config_file.empty()) add(parts_.process.config_file);
  for (const std::string& path : paths) {
    // A relative path depends on whether `dir` came before the line that names it.
    for (const std::string& base : {parts_.process.start_directory, configured_dir_})
      add((std::filesystem::path(base) / path).string());
  }
}

void RestartCheck::update(MonoTime now) {
  if (parts_.role.is_sentinel()) return;
  unwritable_ = find_unwritable();
  if (job_ != nullptr) return;
  if (!refresh_stamps() && (start_error_.empty() || now - checked_at_ < kStartErrorInterval)) return;
  checked_at_ = now;
  start_check();
}

bool RestartCheck::refresh_stamps() {
  bool has_changed = false;
  for (WatchedFile& file : files_) {
    const auto stamp = exact_stamp(file.path);
    has_changed = std::exchange(file.stamp, stamp) != stamp || has_changed;
  }
  return has_changed;
}

void RestartCheck::start_check() {
  // A pipe cannot be read twice, and opening it could block.
  const auto is_special = [](const WatchedFile& file) {
    std::error_code unknown;
    return std::filesystem::is_other(file.path, unknown) || file.path.starts_with("/dev/fd/") ||
           file.path.starts_with("/proc/") || file.path == "/dev/stdin";
  };
  if (std::ranges::any_of(files_, is_special)) return;
  job_ = std::make_shared<Job>();
  job_->process = parts_.process;
  job_->working_directory = parts_.settings.dir;
  job_->owner = this;
  const auto work = [job = job_] {
    job->run();
    const std::scoped_lock lock(job->mutex);
    if (job->owner == nullptr) return;
    asio::post(job->owner->parts_.loop, [job] {
      if (job->owner != nullptr) job->owner->on_checked(*job);
    });
  };
  if (auto thread = start_quiet_thread(work)) {
    thread->detach();
  } else {
    work();
  }
}

void RestartCheck::on_checked(const Job& job) {
  job_.reset();
  const std::string& error = job.error;
  // The error may come from a file that was being written, or from a relative path after CONFIG SET dir.
  if (job.working_directory != parts_.settings.dir || (!error.empty() && refresh_stamps())) {
    start_check();
    return;
  }
  if (job.configured_dir) {
    configured_dir_ = *job.configured_dir;
    watch(job.paths);
  }
  if (std::exchange(logged_error_, error) != error && !error.empty())
    parts_.log.warning("This server would not start with its present configuration files: " + error);
  // The finding is sent on the cluster bus, and a syntax error can quote part of a password.
  const std::string place = error.substr(0, error.find(' '));
  const bool is_line = place.find(':') + 1 < place.size() && place.find(':') != std::string::npos;
  start_error_ = job.is_parsed
                     ? error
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
