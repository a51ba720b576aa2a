#include "opening.h"

#include <array>
#include <filesystem>
#include <utility>

#include <fmt/format.h>

#include <skein/disk/folder_sync.h>
#include <skein/disk/leftovers.h>
#include <skein/server/process/process.h>

#include "live_files.h"
#include "rewriting.h"

namespace skein {

namespace fs = std::filesystem;
using append_only::Manifest;

namespace {

// The file itself under another name: it is never written again, only replaced.
Result<void> share_file(const std::string& from, const std::string& to) {
  std::error_code failed;
  fs::remove(to, failed);
  // A link would lead to whatever is saved there later.
  const fs::path file = fs::canonical(from, failed);
  if (!failed) fs::create_hard_link(file, to, failed);
  if (failed) fs::copy_file(from, to, failed);
  if (failed) return Error(failed.message()).within(to);
  // The person who put the dump there may not have waited for the disk.
  return sync_content(to);
}

}  // namespace

Opening::Opening(const AppendOnly::Parts& parts, LiveFiles& files, Rewriting& rewriting)
    : parts_(parts),
      files_(files),
      rewriting_(rewriting),
      loading_({.loop = parts.loop,
                .settings = parts.config.settings(),
                .replay = {.keyspace = parts.keyspace, .dispatcher = parts.dispatcher, .facts = parts.facts},
                .loading = parts.loading,
                .jobs = parts.jobs,
                .logger = parts.logger}) {}

void Opening::load(std::function<void(AppendOnly::Loaded)> done) {
  if (auto taken = files_.take_folder(); !taken)
    return done({.outcome = taken.error(), .found = true, .facts = {}});
  const AppendFolder& folder = files_.folder();
  (void)remove_leftovers(folder.path(), "");
  auto manifest = folder.read();
  if (!manifest) return done({.outcome = manifest.error(), .found = true, .facts = {}});
  files_.keeper().know_dump();
  if (!*manifest) return done({});
  if (files_.keeper().is_replaced(**manifest)) return done(begin_without(std::move(**manifest)));
  rewriting_.machine().know_manifest(std::move(**manifest));
  loading_.begin_at_start(
      folder, *rewriting_.machine().manifest(), [this, done = std::move(done)](FolderLoading::Loaded loaded) {
        secret_ = loaded.secret;
        edit_line_ = loaded.edit_line;
        // The statistics have counted commands that no client called.
        parts_.stats.reset();
        if (loaded.outcome && !loaded.is_whole) loaded.outcome = keep_originals();
        done({.outcome = std::move(loaded.outcome), .found = true, .facts = std::move(loaded.facts)});
      });
}

// The files hold more than was loaded. They stay as they are under other names, and new ones are begun.
Result<void> Opening::keep_originals() {
  replaced_ = *rewriting_.machine().manifest();
  files_.keeper().keep_once(*replaced_);
  if (files_.keeper().owes_copy()) {
    return Error(
        "keys were left out, and the files cannot be kept under other names. Make room, or move the "
        "folder away and start from a dump of the server that wrote it");
  }
  return {};
}

// The files hold what a primary's data set had replaced.
AppendOnly::Loaded Opening::begin_without(Manifest manifest) {
  const bool is_in_dump = files_.keeper().dump_has_data();
  parts_.logger.warning(fmt::format(
      "A primary's data set had taken the place of what {} holds, and the server ended before it was written there. {}",
      files_.folder().path(),
      is_in_dump ? "It is loaded from the dump."
                 : "The server starts without data: a replica gets it from its primary again."));
  if (!is_in_dump) files_.keeper().keep_once(manifest);
  replaced_ = std::move(manifest);
  return {.outcome = {}, .found = false, .is_lost = !is_in_dump, .facts = {}};
}

Result<void> Opening::begin(const std::string& dump) {
  append_only::RewriteMachine& machine = rewriting_.machine();
  auto begun = machine.manifest() && !replaced_ ? go_on(*machine.manifest()) : begin_first(dump);
  if (!begun) return begun;
  machine.on_started();
  files_.measure(*machine.manifest(), true);
  return {};
}

// The stream goes on where the last process has stopped.
Result<void> Opening::go_on(Manifest next) {
  const AppendFolder& folder = files_.folder();
  // The folder's lock is ours, so somebody has removed that of a machine that is off; its lock on the last
  // file has stayed. A process of this machine that holds one is alive.
  const bool is_new_boot = next.boot() != boot_id();
  const bool is_left_locked = is_new_boot && !next.increments().empty() &&
                              AppendFile::is_held(folder.path_of(next.increments().back()));
  if (is_left_locked) {
    parts_.logger.warning(
        fmt::format("{} is locked by another machine, which is taken to be off: a new file is begun",
                    folder.path_of(next.increments().back())));
  }
  const bool is_new = next.increments().empty() || is_left_locked;
  if (is_new) {
    (void)next.add_increment();
    next.set_closed_size(0);
  }
  const std::string path = folder.path_of(next.increments().back());
  auto file = is_new ? AppendFile::create(path) : AppendFile::open(path);
  if (!file) return file.error();
  // The edit line comes before the manifest says that all is well: the history in the file has ended.
  const bool was_edited = !edit_line_.empty() && file->append(std::array{std::string_view(edit_line_)});
  if (was_edited) next.set_closed_size(0);
  // A file has one secret: a reader that looks for its seals knows only the first.
  if (is_new || secret_.empty()) secret_ = append_only::Seal::make_secret();
  auto increment = std::make_unique<Increment>(std::move(*file), secret_, parts_.replication.selected_db());
  const bool has_history = !next.history().empty() && !parts_.config->aof_disable_auto_gc;
  if (has_history) {
    folder.remove(next.history());
    next.forget_history();
  }
  if (is_new || has_history || is_new_boot || was_edited) {
    // A full disk is no reason not to start with what there is.
    if (auto written = folder.write(next); !written && is_new) return written;
  }
  rewriting_.machine().know_manifest(std::move(next));
  files_.write_stream(std::move(increment), false);
  return {};
}

Result<void> Opening::begin_first(const std::string& dump) {
  const AppendFolder& folder = files_.folder();
  // Numbers go on behind those of files whose data had been replaced.
  Manifest next = replaced_.value_or(folder.empty_manifest());
  if (!replaced_) {
    if (auto written = folder.write(next); !written) return written;
  }
  const bool is_snapshot = parts_.snapshots.base_is_snapshot();
  const std::string base = folder.path_of(next.replace_base(is_snapshot, 0));
  if (auto made = dump.empty() || !is_snapshot ? parts_.snapshots.write_base(base) : share_file(dump, base);
      !made)
    return made;
  auto increment = make_increment(folder.path_of(next.add_increment()), parts_.replication.selected_db());
  if (!increment) return increment.error();
  files_.keeper().keep_owed_copy(next);
  if (auto written = folder.write(next); !written) return written;
  rewriting_.machine().know_manifest(std::move(next));
  files_.write_stream(std::move(*increment), false);
  if (!std::exchange(replaced_, std::nullopt)) return {};
  files_.keeper().forget_replaced();
  if (parts_.config->aof_disable_auto_gc) return {};
  return rewriting_.try_to(rewriting_.machine().forget_history());
}

Result<void> Opening::reload() {
  if (files_.stream().is_on()) {
    if (auto written = files_.stream().write_out(false); !written) return written;
  }
  const AppendFolder folder(parts_.config.settings());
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
