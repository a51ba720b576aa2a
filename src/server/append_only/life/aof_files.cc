#include "aof_files.h"

#include <filesystem>
#include <future>
#include <utility>

#include <skein/disk/file_mode.h>

namespace skein {

namespace fs = std::filesystem;

AofFiles::AofFiles(const AppendOnly::Parts& parts, AofWriter& stream)
    : replication_(parts.replication),
      config_(parts.config),
      jobs_(parts.jobs),
      lock_(parts.snapshots, parts.logger),
      abandoned_(parts, lock_),
      stream_(stream) {}

Result<void> AofFiles::lock_directory() {
  dir_.emplace(config_.settings());
  return lock_.take(*dir_);
}

void AofFiles::write_stream(std::unique_ptr<IncrFile> file, bool waits_for_base) {
  skipped_.clear();
  stream_.begin({.stream = replication_.read_stream(skipped_),
                 .asides = skipped_,
                 .id_at =
                     [this](ReplOffset offset) {
                       const ReplicationId id = replication_.dataset().file_id(offset);
                       id_listener_();
                       return id;
                     }},
                std::move(file), waits_for_base);
}

void AofFiles::wait_for_jobs() {
  std::promise<void> idle;
  jobs_.submit([&idle] { idle.set_value(); });
  idle.get_future().wait();
}

void AofFiles::measure(const append_only::Manifest& manifest, bool has_new_base) {
  closed_size_ = manifest.base() ? dir_->size_of(*manifest.base()) : 0;
  for (std::size_t i = 0; i + 1 < manifest.increments().size(); ++i)
    closed_size_ += dir_->size_of(manifest.increments()[i]);
  if (has_new_base) base_size_ = size();
}

void inherit_aof_mode(const std::string& path) {
  // The name has the form <appendfilename>.<sequence>.<base or incr>.<format>.
  const std::string prefix = fs::path(path).stem().stem().stem().string() + ".";
  mode_t limit = kFileMode;
  std::error_code failed;
  for (fs::directory_iterator entry(fs::path(path).parent_path(), failed), end; !failed && entry != end;
       entry.increment(failed)) {
    const fs::path& other = entry->path();
    if (other.filename().string().starts_with(prefix) &&
        (other.extension() == ".rdb" || other.extension() == ".aof"))
      limit &= successor_mode(other.string());
  }
  limit_mode(path, limit);
}

Result<std::unique_ptr<IncrFile>> make_incr_file(const std::string& path, int db) {
  // If a file at `path` has a second hard link, it is part of a backup copy. Unlink it first, so that
  // creating the new file does not truncate that copy.
  std::error_code unknown;
  const auto names = fs::hard_link_count(path, unknown);
  if (!unknown && names > 1) fs::remove(path, unknown);
  auto file = AppendFile::create(path);
  if (!file) return file.error();
  inherit_aof_mode(path);
  return std::make_unique<IncrFile>(std::move(*file), append_only::ChecksumRecord::make_secret(), db);
}

void remove_unlisted(const AofDirectory& folder, const append_only::ListedFile& file) {
  const auto manifest = folder.read();
  if (!manifest || (*manifest && (*manifest)->names(file.name))) return;
  std::error_code ignored;
  fs::remove(folder.path_of(file), ignored);
}

}  // namespace skein
