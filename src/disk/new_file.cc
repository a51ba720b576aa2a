#include <skein/disk/new_file.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

#include <skein/disk/directory_sync.h>
#include <skein/disk/file_mode.h>
#include <skein/disk/leftovers.h>
#include <skein/disk/write_out.h>

#include <skein/disk/system_error.h>

namespace skein {

namespace {

constexpr std::uint64_t kSyncEvery = 4 * 1024 * 1024;

}  // namespace

Result<NewFile> NewFile::create(std::string path, bool sync_on_the_way) {
  const auto open_new = [&path] { return open_retrying(path, O_WRONLY | O_CREAT | O_EXCL); };
  int descriptor = open_new();
  // Left by a process that had our number, or planted: what it stands for is not written to, and nobody
  // leaves a link.
  if (descriptor < 0 && errno == EEXIST) {
    std::error_code unknown;
    if (std::filesystem::is_symlink(path, unknown))
      return Error("cannot create the file because a link exists at its path").within(path);
    if (::unlink(path.c_str()) == 0) descriptor = open_new();
  }
  if (descriptor < 0) return system_error("open").within(path);
  hold_unfinished(descriptor);
  return NewFile(std::move(path), descriptor, sync_on_the_way);
}

NewFile::~NewFile() {
  if (descriptor_.is_open()) ::unlink(path_.c_str());
}

Result<void> NewFile::write(std::string_view bytes) {
  if (!write_all(descriptor_.get(), bytes)) return system_error("write");
  size_ += bytes.size();
  if (sync_on_the_way_ && size_ - synced_to_ >= kSyncEvery) {
    // Begins to write this part and waits for the one before: the disk is kept busy, and what
    // waits in memory stays small.
    if (auto begun = write_out(descriptor_.get(), synced_to_, size_, WriteOut::kBegin); !begun) return begun;
    const std::uint64_t before = synced_to_ - std::min(synced_to_, kSyncEvery);
    if (before < synced_to_) {
      if (auto done = write_out(descriptor_.get(), before, synced_to_, WriteOut::kFinish); !done) return done;
    }
    synced_to_ = size_;
  }
  return {};
}

Result<void> NewFile::sync() { return sync_descriptor(descriptor_.get()); }

Result<void> NewFile::commit(const std::string& name) {
  limit_mode(descriptor_.get(), successor_mode(name));
  if (auto synced = sync(); !synced) return synced;
  if (::rename(path_.c_str(), name.c_str()) != 0) return system_error("rename");
  descriptor_ = {};
  return sync_folder_of(name);
}

}  // namespace skein
