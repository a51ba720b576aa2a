#include "aof_shutdown.h"

#include <filesystem>
#include <utility>

#include <skein/server/append_only/changed_files.h>

#include "rewrite_runner.h"

#include "aof_files.h"

namespace skein {

using append_only::Manifest;

namespace {

// Writes the whole dataset as a new base file, with no incremental file after it.
Result<void> close_with_base(AofFiles& files, RewriteRunner& rewriting, Snapshots& snapshots) {
  // Wait for any rewrite that is installing its base file, because it would use the same file name.
  files.wait_for_jobs();
  // Recreate and lock the AOF directory if it has been deleted since the last periodic check.
  if (std::error_code error; !std::filesystem::exists(files.folder().path(), error)) {
    if (auto taken = files.lock_directory(); !taken) return taken;
  }
  rewriting.keep_foreign_files();
  const AofDirectory& folder = files.folder();
  const auto& known = rewriting.machine().manifest();
  auto found = folder.read();
  if (!found && !known) return found.error();
  Manifest last = found ? found->value_or(folder.empty_manifest()) : *known;
  const std::string path = folder.path_of(last.replace_base(snapshots.base_is_snapshot(), 0));
  if (auto written = snapshots.write_base(path); !written) return written;
  last.set_digest(*last.base(), read_digest(path));
  files.lock().retry_preserve(last);
  auto named = folder.write(last);
  if (!named) remove_unlisted(folder, *last.base());
  return named;
}

// Records the size of the last incremental file in the manifest, so that the next startup can detect
// truncation.
Result<void> note_last_size(AofFiles& files, append_only::RewriteMachine& machine) {
  files.wait_for_jobs();
  Manifest last = *machine.manifest();
  // If a rewrite was replacing the AOF files, read the resulting manifest from disk. The state machine's copy
  // is stale, because the event loop has not delivered the rewrite's result.
  if (machine.status().is_changing_files) {
    auto found = files.folder().read();
    if (!found) return found.error();
    if (*found) last = std::move(**found);
  }
  last.set_closed_size(files.stream().size());
  (void)files.folder().write(last);
  machine.set_manifest(std::move(last));
  return {};
}

}  // namespace

Result<void> close_files(AofFiles& files, RewriteRunner& rewriting, Snapshots& snapshots, bool allow_loss) {
  using FilePhase = append_only::RewriteMachine::Phase;
  // The phase is read again each time, because a failed fsync below changes it.
  const auto phase = [&] { return rewriting.machine().status().phase; };
  const auto with_base = [&] { return close_with_base(files, rewriting, snapshots); };
  AofWriter& stream = files.stream();

  if (phase() == FilePhase::kOff) return {};
  files.lock().record_rdb();
  // Write nothing while a full sync is being loaded, because the dataset is incomplete.
  if (phase() == FilePhase::kAwaitingData) return {};
  const seconds timeout = allow_loss ? AofJob::kTimeout : AofJob::kExitTimeout;
  if (auto waited = stream.wait_for_disk(timeout); !waited) return waited;
  if (phase() != FilePhase::kOn) return with_base();
  auto written = stream.flush(true);
  // If the incremental file has reached the file size limit, writing a new base file can still succeed.
  if (!written && with_base()) return {};
  if (written && (rewriting.find_foreign_files() || !stream.has_name())) return with_base();
  // A write error does not prevent shutdown if the AOF lacks only unacknowledged writes.
  if (!written && (phase() != FilePhase::kOn || stream.unwritten_acked() > 0)) return written;
  return note_last_size(files, rewriting.machine());
}

}  // namespace skein
