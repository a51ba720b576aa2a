// The append-only folder that this node has taken, with the appender that writes its last increment.
//
// Opening, Rewriting and the end (closing.h) all act on these files; the order of their steps is theirs.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <skein/append_only/manifest.h>
#include <skein/server/append_only/append_only.h>
#include <skein/server/replication/replication.h>

#include "file_appender.h"
#include "folder_keeper.h"

namespace skein {

class LiveFiles {
 public:
  LiveFiles(const AppendOnly::Parts& parts, FileAppender& stream);

  // Locks the folder that the settings name now.
  [[nodiscard]] Result<void> take_folder();
  [[nodiscard]] bool has_folder() const { return folder_.has_value(); }
  [[nodiscard]] const AppendFolder& folder() const { return *folder_; }
  [[nodiscard]] FolderKeeper& keeper() { return keeper_; }
  [[nodiscard]] FileAppender& stream() { return stream_; }
  [[nodiscard]] const FileAppender& stream() const { return stream_; }

  // The replication stream goes into `file` from its present end on.
  void write_stream(std::unique_ptr<Increment> file, bool waits_for_base);
  // Returns when the job thread has done all that it was given.
  void wait_for_jobs();

  // After a change of files. The last increment counts by itself, as it grows.
  void measure(const append_only::Manifest& manifest, bool has_new_base);
  [[nodiscard]] std::uint64_t size() const { return closed_size_ + stream_.size(); }
  [[nodiscard]] std::uint64_t base_size() const { return base_size_; }

 private:
  Replication& replication_;
  const Config& config_;
  JobThread& jobs_;
  std::optional<AppendFolder> folder_;
  FolderKeeper keeper_;  // has the lock as long as the folder is ours
  LogAsides asides_;
  FileAppender& stream_;
  std::uint64_t closed_size_ = 0;
  std::uint64_t base_size_ = 0;
};

// An empty increment. `db` is the one that the stream goes on in.
[[nodiscard]] Result<std::unique_ptr<Increment>> make_increment(const std::string& path, int db);
// Removes a file that came to nothing, unless the manifest on the disk names it after all.
void remove_unnamed(const AppendFolder& folder, const append_only::ListedFile& file);

}  // namespace skein
