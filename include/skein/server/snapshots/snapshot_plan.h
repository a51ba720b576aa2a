// Declares the options of a snapshot, and the functions that write one in the foreground.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include <skein/disk/descriptor.h>
#include <skein/persist/rdb_writer.h>

namespace skein {

class DumpOrigins;
class DumpTarget;
class Keyspace;
class NewFile;

// A background snapshot copies what it needs from the plan when it starts.
struct SnapshotPlan {
  Keyspace& keyspace;
  RdbFacts facts;
  RdbWriteOptions what;
  std::int64_t key_delay = 0;  // microseconds a key; negative: keys a microsecond. For tests
  bool sync_on_the_way = true;
  bool as_commands = false;  // a base of the append-only file that is no snapshot
  bool with_time = false;    // of it: append_only::BaseOptions
  std::string cpu_list{};    // The affinity of a background snapshot's writer thread.
  // These are set for the RDB file, whose path may be another server's file, a symlink or a bind mount.
  const DumpOrigins* origins = nullptr;
  const DumpTarget* place = nullptr;
  std::span<const Slot> slots{};           // For a slot migration: only their keys are written, as commands.
  std::span<const std::string> encoded{};  // If it is set, this is written instead of the keyspace.
};

[[nodiscard]] SnapshotFormat format_of(const SnapshotPlan& plan);

// Returns the content of the file, in chunks.
[[nodiscard]] std::vector<std::string> encode_snapshot(const SnapshotPlan& plan);

// Writes the file before it returns: beside `path` first, then in its place.
Result<void> write_snapshot_file(const SnapshotPlan& plan, const std::string& path);

// Gives a complete, fsynced file its name. `origins` and `place` are those of the plan.
[[nodiscard]] Result<void> install_snapshot_file(NewFile& file, const std::string& path,
                                                 const DumpOrigins* origins, const DumpTarget* place);

// The kernel frees a deleted file's pages and blocks in the call that drops the last reference, which is slow
// for a large file. Returns such a reference, so that the caller can choose where that happens.
[[nodiscard]] Descriptor pin_if_large(const std::string& path);

}  // namespace skein
