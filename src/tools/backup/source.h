// The data of one server that --restore reads: an RDB file, or an AOF with all its files.
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <skein/server/append_only/read_only_replay.h>
#include <skein/tools/manifest/manifest.h>

#include "completeness.h"
#include "dump_scanner.h"

namespace skein {

struct LoadedConfig;

struct RestoreOptions {
  const LoadedConfig& config;
  bool before_last_flush;
  Completeness& completeness;
  UnixMillis began;  // All files are compared by the keys that had not expired at this time.
  SlotBitmap slots = backup::every_slot();  // With --slots, the other slots of the target stay as they are.

  [[nodiscard]] bool is_partial() const { return slots.count() < kSlotCount; }
};

class RestoreSource {
 public:
  using OnKey = std::function<Result<void>(int db, const Entry&)>;
  using OnProgress = std::function<void(std::uint64_t more_bytes)>;

  // A single file that no manifest lists. Its content shows whether it is an AOF.
  explicit RestoreSource(const std::filesystem::path& path) : name_(path.string()), paths_{name_} {}
  // An RDB file of a backup.
  RestoreSource(const std::filesystem::path& directory, const backup::ShardFile& listed)
      : name_((directory / listed.name).string()), paths_{name_}, listed_(listed) {}
  // A multi-part AOF. `has_all_parts` means that the manifest's checksum proves the list complete.
  RestoreSource(const std::filesystem::path& manifest, std::vector<std::string> paths, bool has_all_parts)
      : name_(manifest.string()), paths_(std::move(paths)), is_aof_(true), has_all_parts_(has_all_parts) {}

  // Reads all data of this source, compares it with the backup's manifest if there is one, and fills in
  // summary().
  Result<void> verify(const RestoreOptions& options, const OnProgress& progress);
  // Calls `on_key` for each key, including expired keys. Fails if the files have changed since `verify`.
  Result<void> read_keys(const RestoreOptions& options, const OnProgress& progress, const OnKey& on_key);
  // Frees the in-memory dataset that was built by replaying an AOF. A later read_keys() replays the AOF
  // again.
  void release_memory() { replayed_.reset(); }
  // Makes read_keys() skip the keys in other slots.
  void restrict_to(const SlotBitmap& slots);

  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] const std::optional<backup::ShardFile>& listed() const { return listed_; }
  [[nodiscard]] const DumpSummary& summary() const { return summary_; }
  [[nodiscard]] std::uint64_t size_on_disk() const;
  [[nodiscard]] UnixMillis last_modified() const;
  // Returns what verify() could not read or replay.
  [[nodiscard]] const ReplayReport& omissions() const { return report_; }

 private:
  [[nodiscard]] bool has_commands_at(std::uint64_t offset) const;
  Result<DumpSummary> scan_rdb(UnixMillis now, const OnProgress& progress, const OnKey& on_key);
  Result<DumpSummary> replay_aof(const RestoreOptions& options, const OnProgress& progress);
  Result<void> check_trailing_bytes();
  Result<void> compare_with_manifest() const;
  Result<void> walk_replayed(const OnProgress& progress, const OnKey& on_key) const;

  std::string name_;
  std::vector<std::string> paths_;
  std::optional<backup::ShardFile> listed_;
  bool is_aof_ = false;
  bool has_all_parts_ = false;
  std::optional<SlotBitmap> wanted_slots_;
  DumpSummary summary_;
  std::shared_ptr<const Keyspace> replayed_;
  ReplayReport report_;
};

// Checks that each file of a backup came from the shard that the manifest lists for it. verify() must have
// been called on every source.
Result<void> check_origins(const std::vector<RestoreSource>& sources, Completeness& completeness);

}  // namespace skein
