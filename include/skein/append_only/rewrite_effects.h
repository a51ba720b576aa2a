// The words between RewriteMachine and its owner: the facts it is told, the effects it asks for, and what
// these have found. When each effect is asked for is rewrite_machine.h's.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <skein/append_only/manifest.h>
#include <skein/append_only/rewrite_pace.h>
#include <skein/base/ids.h>
#include <skein/base/result.h>
#include <skein/base/time.h>

namespace skein::append_only {

// The node as it is at the moment of an event. Facts that cost a system call are asked for by effects.
struct RewriteFacts {
  // The appender, which carries the stream of writes into the last increment.
  struct Stream {
    bool is_on = false;
    bool is_at_work = false;   // another thread writes or syncs
    bool has_trouble = false;  // the increment takes no more
    ReplOffset end;
    int db = 0;  // selected at `end`
  };

  MonoTime now{};
  std::string_view file_name;  // appendfilename
  RewritePace::Rule growth;
  bool keeps_history = false;    // aof-disable-auto-gc
  bool base_is_snapshot = true;  // else a base begun now consists of commands
  bool has_child = false;        // of any kind: there is one at most
  bool is_loading = false;
  bool is_in_transaction = false;
  bool follows_primary = false;
  Stream stream;
  std::uint64_t size = 0;       // of all files
  std::uint64_t base_size = 0;  // `size` when the last base was put in place
};

// A primary's data set that is about to replace the node's.
struct NewData {
  bool is_in_dump = false;
  bool is_emptier = false;  // than the files, so that a copy of them is kept
};

// The end of a child that ForkBase began.
struct BaseOutcome {
  Result<void> written;
  std::string path;  // a temporary name; empty: the child was killed
};

namespace rewrite_effect {

// The folder. Effects marked "may fail" end their list when they do.
struct TakeFolder {};     // makes and locks it; may fail
struct RestoreFolder {};  // TakeFolder, if somebody has removed the folder and the lock with it
struct ReleaseFolder {};
// ReleaseFolder at turning off. The files of `written` are this process's own when it comes back.
struct LeaveFolder {
  std::optional<Manifest> written;
};
// The files of a rewrite with the file off are this process's own, too.
struct NoteOwnFiles {
  Manifest written;
};
// Finds `manifest`; may fail.
struct ReadManifest {
  bool keeps_strange = false;  // a copy of files that are not this process's own
};
// May fail.
struct WriteManifest {
  Manifest manifest;
};
struct KeepPutThere {};     // a copy of files that somebody has put in the place of those being written
struct LookForOldFiles {};  // finds `old_files_are_gone`
struct MeasureRoom {};      // finds `room`
// The machine's manifest names other files now.
struct MeasureFiles {
  bool has_new_base = false;
};
// Makes the empty file for the next BeginStream or StartOver; may fail.
struct MakeIncrement {
  ListedFile file;
  int db = 0;
};
// Removes the file, unless the manifest on the disk names it.
struct RemoveUnnamed {
  ListedFile file;
};
// On the job thread.
struct RemoveHistory {
  std::vector<ListedFile> files;
};

// The note in the folder's lock file.
struct NoteDump {};  // the one saved last
// The files on the disk hold data that are not the node's any more; may fail.
struct NoteReplaced {
  NewData by;
};
struct ForgetReplaced {};

// The child. ForkBase may fail; if it does not, on_base_ended follows from the event loop.
struct ForkBase {
  std::uint64_t round = 0;
};
struct KillChild {
  bool spares_snapshot = false;  // a child that writes no base goes on
};
struct EndStalledChild {};
struct DropBase {
  std::string path;
};

// The appender. After BeginStream and StartOver no write is safe until TrustStream.
struct BeginStream {};
// The old increment is given up: a base has all up to `from`.
struct StartOver {
  ReplOffset from;
};
struct TrustStream {};
// Writes all that waits; may fail. Finds `has_passed`.
struct WriteOut {
  std::optional<ReplOffset> mark;
};
struct AwaitQuiet {};  // on_quiet follows, unless EndStream comes first
// Another thread syncs the increment, makes the last one of `next`, then writes `next`. on_switched follows.
struct SwitchIncrement {
  Manifest next;
  int db = 0;
};
struct EndStream {
  bool writes_out = false;  // and syncs, as far as the disk lets it
};
// Tells WAITAOF that nothing is on the disk.
struct TellNothingKept {
  bool has_file = false;
};

// The job thread runs a BaseInstall. on_persisted follows.
struct Persist {
  Manifest next;
  std::string base;  // the child's path
  bool keeps_history = false;
};
struct WaitForJobs {};

struct RefreshGates {};  // trouble() or Status::is_being_replaced may have changed
struct Say {
  enum class Level : std::uint8_t { kNotice, kWarning };
  Level level;
  std::string text;
};

using Effect =
    std::variant<TakeFolder, RestoreFolder, ReleaseFolder, LeaveFolder, NoteOwnFiles, ReadManifest,
                 WriteManifest, KeepPutThere, LookForOldFiles, MeasureRoom, MeasureFiles, MakeIncrement,
                 RemoveUnnamed, RemoveHistory, NoteDump, NoteReplaced, ForgetReplaced, ForkBase, KillChild,
                 EndStalledChild, DropBase, BeginStream, StartOver, TrustStream, WriteOut, AwaitQuiet,
                 SwitchIncrement, EndStream, TellNothingKept, Persist, WaitForJobs, RefreshGates, Say>;

}  // namespace rewrite_effect

using RewriteEffect = rewrite_effect::Effect;

// The results of one list of effects.
struct RewriteFindings {
  Result<void> outcome;              // the error of the effect that ended the list
  std::optional<Manifest> manifest;  // nothing: the folder never had data
  bool old_files_are_gone = false;   // removed, and no others stand in their place
  bool has_passed = false;           // the increment has bytes from behind WriteOut's mark
  std::uint64_t room = 0;            // free bytes on the disk
};

}  // namespace skein::append_only
