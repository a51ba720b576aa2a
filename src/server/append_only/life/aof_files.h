// Groups the AOF directory that this server has locked with the writer of its last incremental file.
//
// Startup, rewrites and shutdown all operate on these files, and each decides the order of its own steps.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include <skein/append_only/manifest.h>
#include <skein/server/append_only/append_only.h>
#include <skein/server/replication/replication.h>

#include "abandoned_aof.h"
#include "aof_lock.h"
#include "aof_writer.h"

namespace skein {

class AofFiles {
 public:
  AofFiles(const AppendOnly::Parts& parts, AofWriter& stream);

  // Locks the AOF directory that the current configuration specifies.
  [[nodiscard]] Result<void> lock_directory();
  [[nodiscard]] bool has_directory() const { return dir_.has_value(); }
  [[nodiscard]] const AofDirectory& folder() const { return *dir_; }
  [[nodiscard]] AofLock& lock() { return lock_; }
  [[nodiscard]] AbandonedAof& abandoned() { return abandoned_; }
  [[nodiscard]] AofWriter& stream() { return stream_; }
  [[nodiscard]] const AofWriter& stream() const { return stream_; }

  // Whether the AOF is on because of a change at runtime, which the next start may not know about.
  [[nodiscard]] bool is_enabled_at_runtime() const { return is_enabled_at_runtime_; }
  void set_enabled_at_runtime() { is_enabled_at_runtime_ = true; }

  void set_id_listener(std::function<void()> listener) { id_listener_ = std::move(listener); }
  // Starts appending the replication stream to `file`, from the stream's current end.
  void write_stream(std::unique_ptr<IncrFile> file, bool waits_for_base);
  // Blocks until the general background thread has finished all work submitted so far.
  void wait_for_jobs();

  // Recomputes the AOF size after the manifest has changed. The writer tracks the growing last file
  // separately.
  void measure(const append_only::Manifest& manifest, bool has_new_base);
  [[nodiscard]] std::uint64_t size() const { return closed_size_ + stream_.size(); }
  [[nodiscard]] std::uint64_t base_size() const { return base_size_; }

 private:
  Replication& replication_;
  const Config& config_;
  JobThread& jobs_;
  std::optional<AofDirectory> dir_;
  AofLock lock_;  // This holds the lock while the server uses the directory.
  AbandonedAof abandoned_;
  ReplicaOnlyRanges skipped_;
  AofWriter& stream_;
  std::function<void()> id_listener_ = [] {};
  bool is_enabled_at_runtime_ = false;
  std::uint64_t closed_size_ = 0;
  std::uint64_t base_size_ = 0;
};

// Creates an empty incremental file. `db` is the database that the replication stream has currently selected.
[[nodiscard]] Result<std::unique_ptr<IncrFile>> make_incr_file(const std::string& path, int db);
// Deletes a file left by a failed operation, unless the manifest on disk lists it.
void remove_unlisted(const AofDirectory& folder, const append_only::ListedFile& file);

// Removes the permissions of a new base or incremental file that any other file of the same AOF lacks.
void inherit_aof_mode(const std::string& path);

}  // namespace skein
