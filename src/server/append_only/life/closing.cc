#include "closing.h"

#include <filesystem>
#include <utility>

#include "rewriting.h"

#include "live_files.h"

namespace skein {

using append_only::Manifest;

namespace {

// Writes the whole dataset as a new base file, with no incremental file after it.
Result<void> close_with_base(LiveFiles& files, Rewriting& rewriting, Snapshots& snapshots) {
  // Wait for any rewrite that is installing its base file, because it would use the same file name.
  files.wait_for_jobs();
  // The AOF directory may have been removed since the periodic check.
  if (std::error_code error; !std::filesystem::exists(files.folder().path(), error)) {
    if (auto taken = files.take_folder(); !taken) return taken;
  }
  rewriting.keep_put_there();
  const AppendFolder& folder = files.folder();
  const auto& known = rewriting.machine().manifest();
  auto found = folder.read();
  if (!found && !known) return found.error();
  Manifest last = found ? found->value_or(folder.empty_manifest()) : *known;
  const std::string path = folder.path_of(last.replace_base(snapshots.base_is_snapshot(), 0));
  if (auto written = snapshots.write_base(path); !written) return written;
  files.keeper().keep_owed_copy(last);
  auto named = folder.write(last);
  if (!named) remove_unnamed(folder, *last.base());
  return named;
}

// Records the size of the last incremental file in the manifest, so that the next startup can detect
// truncation.
Result<void> note_last_size(LiveFiles& files, append_only::RewriteMachine& machine) {
  files.wait_for_jobs();
  Manifest last = *machine.manifest();
  // If a rewrite has just finished, the state machine will never get its result, so use the manifest on disk.
  if (machine.status().is_changing_files) {
    auto found = files.folder().read();
    if (!found) return found.error();
    if (*found) last = std::move(**found);
  }
  last.set_closed_size(files.stream().size());
  (void)files.folder().write(last);
  machine.know_manifest(std::move(last));
  return {};
}

}  // namespace

Result<void> close_files(LiveFiles& files, Rewriting& rewriting, Snapshots& snapshots, bool may_lack) {
  using FilePhase = append_only::RewriteMachine::Phase;
  // The phase is read again each time, because a failed fsync below changes it.
  const auto phase = [&] { return rewriting.machine().status().phase; };
  const auto with_base = [&] { return close_with_base(files, rewriting, snapshots); };
  FileAppender& stream = files.stream();

  if (phase() == FilePhase::kOff) return {};
  files.keeper().note_dump();
  // A full sync is being loaded, so there is no complete dataset to save.
  if (phase() == FilePhase::kAwaitingData) return {};
  const seconds patience = may_lack ? FileJob::kLongest : FileJob::kLongestAtEnd;
  if (auto waited = stream.wait_for_disk(patience); !waited) return waited;
  if (phase() != FilePhase::kOn) return with_base();
  auto written = stream.write_out(true);
  // If the incremental file has reached the file size limit, writing a new base file can still succeed.
  if (!written && with_base()) return {};
  if (written && (rewriting.put_there() || !stream.has_name())) return with_base();
  // A write error does not prevent shutdown if the AOF lacks only unacknowledged writes.
  if (!written && (phase() != FilePhase::kOn || stream.unwritten_told() > 0)) return written;
  return note_last_size(files, rewriting.machine());
}

}  // namespace skein
