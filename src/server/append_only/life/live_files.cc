#include "live_files.h"

#include <filesystem>
#include <future>
#include <utility>

namespace skein {

namespace fs = std::filesystem;

LiveFiles::LiveFiles(const AppendOnly::Parts& parts, FileAppender& stream)
    : replication_(parts.replication),
      config_(parts.config),
      jobs_(parts.jobs),
      keeper_(parts.snapshots, parts.logger),
      stream_(stream) {}

Result<void> LiveFiles::take_folder() {
  folder_.emplace(config_.settings());
  return keeper_.take(*folder_);
}

void LiveFiles::write_stream(std::unique_ptr<Increment> file, bool waits_for_base) {
  asides_.clear();
  stream_.begin({.stream = replication_.read_stream(asides_),
                 .asides = asides_,
                 .history = replication_.history()},
                std::move(file), waits_for_base);
}

void LiveFiles::wait_for_jobs() {
  std::promise<void> idle;
  jobs_.submit([&idle] { idle.set_value(); });
  idle.get_future().wait();
}

void LiveFiles::measure(const append_only::Manifest& manifest, bool has_new_base) {
  closed_size_ = manifest.base() ? folder_->size_of(*manifest.base()) : 0;
  for (std::size_t i = 0; i + 1 < manifest.increments().size(); ++i)
    closed_size_ += folder_->size_of(manifest.increments()[i]);
  if (has_new_base) base_size_ = size();
}

Result<std::unique_ptr<Increment>> make_increment(const std::string& path, int db) {
  // If an existing file has another hard link, unlink it first, so that the preserved copy is not truncated.
  std::error_code unknown;
  const auto names = fs::hard_link_count(path, unknown);
  if (!unknown && names > 1) fs::remove(path, unknown);
  auto file = AppendFile::create(path);
  if (!file) return file.error();
  return std::make_unique<Increment>(std::move(*file), append_only::Seal::make_secret(), db);
}

void remove_unnamed(const AppendFolder& folder, const append_only::ListedFile& file) {
  const auto manifest = folder.read();
  if (!manifest || (*manifest && (*manifest)->names(file.name))) return;
  std::error_code ignored;
  fs::remove(folder.path_of(file), ignored);
}

}  // namespace skein
