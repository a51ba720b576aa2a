// The types that RewriteMachine exchanges with its caller: the server state that it reads, the actions
// (effects) that it requests, and their results. rewrite_machine.h decides when each effect is requested.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <skein/append_only/manifest.h>
#include <skein/append_only/rewrite_pace.h>
#include <skein/base/copy_kind.h>
#include <skein/base/ids.h>
#include <skein/base/result.h>
#include <skein/base/shard_peers.h>
#include <skein/base/time.h>

namespace skein::append_only {

// The server's state at the time of an event. Information that needs a system call, such as free disk space,
// is not included: RewriteMachine requests such information with an effect.
struct RewriteInputs {
  // The state of the AOF writer, which appends the stream of writes to the last incremental file.
  struct Stream {
    bool is_on = false;
    bool is_writing = false;  // A background thread is writing or fsyncing.
    bool has_error = false;   // Writes to the incremental file are failing.
    ReplOffset end;
    int db = 0;  // The database that is selected at offset `end`.
  };

  MonoTime now{};
  std::string_view file_name;  // The value of appendfilename.
  RewritePace::Rule growth;
  bool keeps_history = false;  // The value of aof-disable-auto-gc.
  bool base_is_rdb = true;     // A new base file would use the RDB format rather than commands.
  bool has_snapshot = false;   // A snapshot of any kind is running. Only one can run at a time.
  bool is_loading = false;
  bool is_in_transaction = false;
  bool follows_primary = false;
  Stream stream;
  std::uint64_t size = 0;       // The total size of the AOF files.
  std::uint64_t base_size = 0;  // The total size when the last base file was installed.
  ShardPeers peers{};
};

// Describes the dataset from a full sync that is about to replace this node's data.
struct NewData {
  bool is_in_dump = false;
  std::optional<CopyKind> aof_copy{};  // Set if the old AOF must be kept.
};

// The result of the snapshot that StartBase started.
struct BaseOutcome {
  Result<void> written;
  std::string path;            // The temporary file, or empty if the snapshot was cancelled.
  bool lacked_memory = false;  // It was cancelled at the container's limit, and a retry may succeed.
};

namespace rewrite_effect {

// Effects on the AOF directory. If an effect marked "May fail" fails, the caller skips the remaining effects
// of the same plan.
struct LockDir {};     // Creates and locks the directory. May fail.
struct RestoreDir {};  // Recreates and locks the directory if it has been deleted.
struct UnlockDir {};
// Unlocks the directory when the AOF is disabled. Remembers that this process wrote the files in `written`,
// so that they need no backup copy if the AOF is enabled again.
struct CloseDir {
  std::optional<Manifest> written;
};
// Records that this process wrote these files in a BGREWRITEAOF with the AOF disabled, so that they need no
// backup copy before a later rewrite replaces them.
struct NoteOwnFiles {
  Manifest written;
};
// Reads the manifest into RewriteResults::manifest. May fail.
struct ReadManifest {
  bool keeps_foreign = false;  // Keep a copy of any files that this process neither wrote nor loaded.
};
// Writes the manifest to disk. May fail.
struct WriteManifest {
  Manifest manifest;
};
// Keeps a copy of any files that an operator has put in place of the open AOF files.
struct KeepForeignFiles {};
struct LookForOldFiles {};  // Sets RewriteResults::old_files_are_gone.
struct MeasureSpace {};     // Reports the free disk space in RewriteResults.
// Recomputes the size of the AOF after the manifest has changed.
struct MeasureFiles {
  bool has_new_base = false;
};
// Creates the empty incremental file for the next BeginStream or StartOver. May fail.
struct CreateIncrFile {
  ListedFile file;
  int db = 0;
};
// Deletes the file, unless the manifest on disk lists it.
struct RemoveUnlisted {
  ListedFile file;
};
// Deletes obsolete AOF files on the background thread.
struct RemoveHistory {
  std::vector<ListedFile> files;
};

// Effects on the metadata in the AOF directory's lock file.
struct NoteDump {};  // Records which RDB file this server saved last.
// Marks the AOF on disk as outdated, because a full sync replaces the dataset. May fail.
struct MarkOutdated {
  NewData by;
};
struct ClearOutdated {};

// Effects that start or stop the snapshot, or discard its output.

// Starts a snapshot that writes a new AOF base file. May fail. When it ends, the caller must pass `round`
// to RewriteMachine::on_base_ended().
struct StartBase {
  std::uint64_t round = 0;
};
struct CancelSnapshot {
  bool spares_snapshot = false;  // If true, the snapshot is cancelled only if it is writing an AOF base file.
};
struct EndStalledSnapshot {};
struct DropBase {
  std::string path;
};

// Effects on the AOF writer. After BeginStream or StartOver, no write counts as durable until TrustStream.
struct BeginStream {};
// Abandons the old incremental file and continues in a new one. A new base file covers all writes up to
// `from`.
struct StartOver {
  ReplOffset from;
};
struct TrustStream {};
// Writes all buffered data to the incremental file, and sets RewriteResults::has_passed. May fail.
struct WriteOut {
  std::optional<ReplOffset> mark;
};
// Requests a call to on_idle() once no background write or fsync is running. EndStream cancels the request.
struct AwaitIdle {};
// On a background thread, fsyncs the current incremental file, creates the last one in `next`, and writes
// `next` as the manifest. The caller then calls on_switched().
struct SwitchIncrFile {
  Manifest next;
  int db = 0;
};
struct EndStream {
  bool writes_out = false;  // Try to write and fsync the buffered data before closing the file.
};
// Notifies WAITAOF that no write is durable in the AOF.
struct ResetDurable {
  bool has_file = false;
};

// Installs the new base file (BaseInstall) on the background thread. The caller then calls on_persisted().
struct Persist {
  Manifest next;
  std::string base;  // The temporary file that the snapshot wrote.
  bool keeps_history = false;
};
struct WaitForJobs {};

// Rechecks whether writes must be refused, because the AOF error or Status::is_being_replaced may have
// changed.
struct RefreshGates {};
struct Say {
  enum class Level : std::uint8_t { kNotice, kWarning };
  Level level;
  std::string text;
};

using Effect =
    std::variant<LockDir, RestoreDir, UnlockDir, CloseDir, NoteOwnFiles, ReadManifest, WriteManifest,
                 KeepForeignFiles, LookForOldFiles, MeasureSpace, MeasureFiles, CreateIncrFile,
                 RemoveUnlisted, RemoveHistory, NoteDump, MarkOutdated, ClearOutdated, StartBase,
                 CancelSnapshot, EndStalledSnapshot, DropBase, BeginStream, StartOver, TrustStream, WriteOut,
                 AwaitIdle, SwitchIncrFile, EndStream, ResetDurable, Persist, WaitForJobs, RefreshGates, Say>;

}  // namespace rewrite_effect

using RewriteEffect = rewrite_effect::Effect;

// The results of one list of effects.
struct RewriteResults {
  Result<void> outcome;              // The error of the effect that failed, if any.
  std::optional<Manifest> manifest;  // Unset if the directory has never held a complete AOF.
  bool old_files_are_gone = false;   // The old AOF files were deleted and not replaced.
  bool has_passed = false;           // The incremental file has data beyond WriteOut::mark.
  std::uint64_t room = 0;            // The free disk space in bytes.
};

}  // namespace skein::append_only
