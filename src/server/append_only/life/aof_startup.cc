#include "aof_startup.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <utility>

#include <fmt/format.h>

#include <skein/disk/directory_sync.h>
#include <skein/disk/file_mode.h>
#include <skein/disk/leftovers.h>
#include <skein/server/append_only/changed_files.h>
#include <skein/server/process/process.h>

#include "aof_files.h"
#include "rewrite_runner.h"

namespace skein {

namespace fs = std::filesystem;
using append_only::Manifest;

namespace {

// Hard-links the RDB file to `to`, or copies it if that fails. Sharing is safe because a save replaces the
// RDB file and never modifies it.
Result<void> share_file(const std::string& from, const std::string& to) {
  std::error_code failed;
  fs::remove(to, failed);
  // Resolve symbolic links first. If the base file were a symbolic link, a later RDB save would change its
  // contents.
  const fs::path file = fs::canonical(from, failed);
  if (!failed) fs::create_hard_link(file, to, failed);
  if (failed && fs::copy_file(from, to, failed)) limit_mode(to);
  if (failed) return Error(failed.message()).within(to);
  // Fsync the file, because an operator who copied it here may not have done so.
  return sync_content(to);
}

}  // namespace

AofStartup::AofStartup(const AppendOnly::Parts& parts, AofFiles& files, RewriteRunner& rewriting)
    : parts_(parts),
      files_(files),
      rewriter_(rewriting),
      loading_({.loop = parts.loop,
                .settings = parts.config.settings(),
                .replay = {.keyspace = parts.keyspace, .dispatcher = parts.dispatcher, .facts = parts.facts},
                .loading = parts.loading,
                .jobs = parts.jobs,
                .logger = parts.logger}) {}

bool AofStartup::recover_enabled_state(bool older_release_has_run) {
  const AofDirectory folder(parts_.config.settings());
  const auto record = folder.peek_record();
  if (parts_.config->appendonly || !record || !record->stays_on) return false;
  // The marker may belong to a running server that shares the directory.
  if (const auto taken = files_.lock_directory(); !taken) {
    parts_.logger.warning("Not loading an AOF that was turned on at runtime: " + taken.error().message());
    return false;
  }
  const std::string rdb = parts_.config->dbfilename.empty() ? "" : parts_.snapshots.find_dump();
  // Redis and older releases ignore the marker. An RDB file that Redis has saved counts as placed.
  if (older_release_has_run ||
      (!rdb.empty() && parts_.snapshots.dumps().origin_of(rdb) == DumpOrigin::kPlaced)) {
    parts_.logger.warning(
        fmt::format("Not loading the AOF in {}, which was on when the server crashed, because {} since",
                    folder.path(),
                    older_release_has_run ? "an older release has run here" : rdb + " has been replaced"));
    files_.lock().set_stays_on(false);
    files_.lock().release();
    return false;
  }
  parts_.logger.warning(fmt::format(
      "Starting with 'appendonly yes', because the AOF was turned on at runtime and the server did not stop "
      "cleanly. Add that line to the configuration. To start without this AOF instead, move {} away",
      folder.path()));
  files_.set_enabled_at_runtime();
  return true;
}

void AofStartup::load(bool has_rdb, std::function<void(AppendOnly::Loaded)> done) {
  StartupFiles found{.appendonly = parts_.config->appendonly, .has_rdb = has_rdb};
  if (!found.appendonly) return done({.outcome = {}, .source = choose_startup_source(found), .facts = {}});
  if (auto taken = files_.lock_directory(); !taken) return done({.outcome = taken.error(), .facts = {}});
  const AofDirectory& folder = files_.folder();
  (void)remove_leftovers(folder.path(), "");
  auto manifest = folder.read();
  if (!manifest) return done({.outcome = manifest.error(), .facts = {}});
  files_.lock().adopt_rdb();
  files_.lock().set_stays_on(files_.is_enabled_at_runtime());
  if (*manifest) found = files_.lock().describe(**manifest);
  found.has_rdb = found.has_rdb && has_rdb;
  if (const StartupSource source = choose_startup_source(found); source != StartupSource::kAof) {
    if (*manifest) skip_outdated(std::move(**manifest), found.aof, source);
    return done({.outcome = {}, .source = source, .facts = {}});
  }
  rewriter_.machine().set_manifest(std::move(**manifest));
  loading_.begin_at_start(folder, *rewriter_.machine().manifest(),
                          [this, done = std::move(done)](AofLoader::Loaded loaded) {
                            secret_ = loaded.secret;
                            edit_line_ = loaded.edit_line;
                            // Reset the command statistics, which have counted the replayed commands.
                            parts_.stats.reset();
                            if (loaded.outcome && !loaded.is_whole) loaded.outcome = keep_originals();
                            done({.outcome = std::move(loaded.outcome),
                                  .facts = std::move(loaded.facts),
                                  .was_edited = !edit_line_.empty()});
                          });
}

// Makes a backup copy of an AOF whose unsupported keys were skipped during loading. `begin` then creates a
// new AOF.
Result<void> AofStartup::keep_originals() {
  replaced_ = *rewriter_.machine().manifest();
  files_.lock().preserve_once(*replaced_);
  if (files_.lock().preserve_failed()) {
    return Error(
        "unsupported keys were skipped, but a copy of the original AOF cannot be kept. Free disk "
        "space, or move the AOF directory away and start from an RDB file of the server that wrote it");
  }
  return {};
}

// Logs why the AOF is not loaded. An abandoned AOF is kept, because Redis would have loaded it and the
// operator may have counted on that.
void AofStartup::skip_outdated(Manifest manifest, AofState state, StartupSource source) {
  const bool is_abandoned = state == AofState::kAbandoned;
  const bool loads_rdb = source == StartupSource::kRdb;
  parts_.logger.warning(
      fmt::format("Not loading the outdated AOF in {}: {}. {}", files_.folder().path(),
                  is_abandoned ? "the server has saved later data while the AOF was off"
                               : "the server stopped after a full sync, before it had rewritten the AOF",
                  loads_rdb
                      ? "Loading the RDB file instead."
                      : "The server starts without data. As a replica, it will request another full sync."));
  if (is_abandoned || !loads_rdb) files_.lock().preserve_once(manifest);
  replaced_ = std::move(manifest);
}

Result<void> AofStartup::begin(const std::string& dump) {
  append_only::RewriteMachine& machine = rewriter_.machine();
  auto begun = machine.manifest() && !replaced_ ? resume(*machine.manifest()) : create_files(dump);
  if (!begun) return begun;
  machine.on_started();
  files_.measure(*machine.manifest(), true);
  return {};
}

// Resumes appending to the AOF that the previous process wrote.
Result<void> AofStartup::resume(Manifest next) {
  const AofDirectory& folder = files_.folder();
  const std::string found_text = next.text();
  // If the last incremental file has a stale lock, start a new file. The lock is stale if the manifest has a
  // different boot ID: this process could lock the directory only because an operator removed the directory
  // lock of a machine that is off. If the boot ID is the same, a running process holds the file's lock.
  const bool is_new_boot = next.boot() != boot_id();
  const bool is_left_locked = is_new_boot && !next.increments().empty() &&
                              AppendFile::is_locked(folder.path_of(next.increments().back()));
  if (is_left_locked) {
    parts_.logger.warning(
        fmt::format("{} is locked by another machine, assumed to be off. Starting a new incremental AOF",
                    folder.path_of(next.increments().back())));
  }
  const bool is_new = next.increments().empty() || is_left_locked;
  if (is_new) (void)next.add_incr_file();
  const std::string path = folder.path_of(next.increments().back());
  auto file = is_new ? AppendFile::create(path) : AppendFile::open(path);
  if (is_new) inherit_aof_mode(path);
  if (!file) return file.error();
  // If the AOF has been changed, append the line that invalidates its replication ID. The manifest is the
  // evidence of the change, so it may describe the present files only once that line is durable.
  const bool was_edited =
      !edit_line_.empty() && file->append(std::array{std::string_view(edit_line_)}) && file->sync();
  // An existing file keeps its secret (the token that identifies its checksum records), because a reader
  // searches only for the first secret in a file.
  if (is_new || secret_.empty()) secret_ = next.last_secret();
  if (secret_.empty()) secret_ = append_only::ChecksumRecord::make_secret();
  if (was_edited || edit_line_.empty()) {
    next.set_closed_size(was_edited ? file->size() : std::min(next.closed_size(), file->size()));
    next.set_last_secret(secret_);
    for (const append_only::ListedFile& completed : next.completed_files()) {
      if (was_edited || !next.digest(completed))
        next.set_digest(completed, read_digest(folder.path_of(completed)));
    }
  }
  auto increment = std::make_unique<IncrFile>(std::move(*file), secret_, parts_.replication.selected_db());
  const bool has_history = !next.history().empty() && !parts_.config->aof_disable_auto_gc;
  if (has_history) {
    folder.remove(next.history());
    next.forget_history();
  }
  if (is_new_boot || was_edited || next.text() != found_text) {
    // If no incremental file was added, the old manifest is still valid. Ignore a write error in that case,
    // so that the server can start on a full disk.
    if (auto written = folder.write(next); !written && is_new) return written;
  }
  rewriter_.machine().set_manifest(std::move(next));
  files_.write_stream(std::move(increment), false);
  return {};
}

Result<void> AofStartup::create_files(const std::string& dump) {
  const AofDirectory& folder = files_.folder();
  // Continue the sequence numbers of the outdated files, so that the new names do not collide with them.
  Manifest next = replaced_.value_or(folder.empty_manifest());
  if (!replaced_) {
    if (auto written = folder.write(next); !written) return written;
  }
  const bool is_snapshot = parts_.snapshots.base_is_snapshot();
  const std::string base = folder.path_of(next.replace_base(is_snapshot, 0));
  if (auto made = dump.empty() || !is_snapshot ? parts_.snapshots.write_base(base) : share_file(dump, base);
      !made)
    return made;
  auto increment = make_incr_file(folder.path_of(next.add_incr_file()), parts_.replication.selected_db());
  if (!increment) return increment.error();
  next.set_digest(*next.base(), read_digest(base));
  next.set_last_secret((*increment)->secret());
  files_.lock().retry_preserve(next);
  if (auto written = folder.write(next); !written) return written;
  rewriter_.machine().set_manifest(std::move(next));
  files_.write_stream(std::move(*increment), false);
  if (!std::exchange(replaced_, std::nullopt)) return {};
  files_.lock().clear_outdated();
  if (parts_.config->aof_disable_auto_gc) return {};
  return rewriter_.try_run(rewriter_.machine().forget_history());
}

Result<void> AofStartup::reload() {
  if (files_.stream().is_on()) {
    if (auto written = files_.stream().flush(false); !written) return written;
  }
  const AofDirectory folder(parts_.config.settings());
  const auto manifest = folder.read();
  if (!manifest) return manifest.error();
  if (!*manifest) return Error("there is no append-only file");
  (void)parts_.keyspace.flush(-1);
  parts_.keyspace.libraries().clear();
  const auto uncounted = parts_.keyspace.context().unsaved.uncounted();
  auto outcome = loading_.load_now(folder, **manifest).outcome;
  return outcome;
}

}  // namespace skein
