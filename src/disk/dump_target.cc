#include <skein/disk/dump_target.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <optional>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <fmt/format.h>

#include <skein/base/checksums.h>
#include <skein/disk/directory_sync.h>
#include <skein/disk/file_mode.h>
#include <skein/disk/file_reader.h>
#include <skein/disk/file_stamp.h>
#include <skein/disk/new_file.h>

#include <skein/disk/descriptor.h>
#include <skein/disk/system_error.h>

namespace skein {

namespace {

namespace fs = std::filesystem;

// Zeros that overwrite the RDB header: "REDIS" and four version digits.
constexpr std::array<char, 9> kBlankHead{};
constexpr std::string_view kBlank(kBlankHead.data(), kBlankHead.size());

std::string parent_of(const std::string& path) {
  const fs::path parent = fs::path(path).parent_path();
  return parent.empty() ? "." : parent.string();
}

// Returns the mount ID of `path`. Device numbers cannot detect a bind mount: it may come from the same
// device, and on overlayfs ordinary files have a different device than their directory.
std::string mount_of(const std::string& path) {
  const Descriptor opened(open_retrying(path, O_PATH));
  std::ifstream info(fmt::format("/proc/self/fdinfo/{}", opened.get()));
  for (std::string line; std::getline(info, line);) {
    if (line.starts_with("mnt_id:")) return line;
  }
  return {};
}

// Resolves symlinks to the final path, which need not exist. Returns nullopt for a link owned by another
// non-root user, who could otherwise make this process create files anywhere.
std::optional<std::string> follow_links(fs::path path) {
  constexpr int kMaxSymlinks = 40;
  for (int i = 0; i < kMaxSymlinks; ++i) {
    struct stat info{};
    if (::lstat(path.c_str(), &info) != 0)
      return errno == ENOENT ? std::optional(path.string()) : std::nullopt;
    if (S_ISREG(info.st_mode)) return path.string();
    if (!S_ISLNK(info.st_mode) || (info.st_uid != 0 && info.st_uid != ::geteuid())) return std::nullopt;
    std::error_code failed;
    path = path.parent_path() / fs::read_symlink(path, failed);
    if (failed) return std::nullopt;
  }
  return std::nullopt;
}

// Identifies a file by inode, size and mtime. The inode is needed because a backup may have the same size and
// mtime. If inode numbers are unstable, a save replaces the symlink instead of its target, which is safe.
std::string stamp_of(const std::string& path) {
  struct stat info{};
  if (::stat(path.c_str(), &info) != 0) return {};
  return fmt::format("({} {} {}.{})", info.st_ino, info.st_size, info.st_mtim.tv_sec, info.st_mtim.tv_nsec);
}

Result<void> copy_from(const FileReader& source, std::uint64_t from, std::uint64_t until, int descriptor) {
  std::vector<char> bytes(1024UL * 1024);
  while (from < until) {
    const auto got =
        source.read_at(from, {bytes.data(), std::min<std::uint64_t>(bytes.size(), until - from)});
    if (!got) return got.error();
    if (*got == 0) return Error("the copy is truncated");
    if (auto written = write_at(descriptor, {bytes.data(), *got}, from); !written) return written;
    from += *got;
  }
  return {};
}

// Overwrites the file in place. The header is zeroed first and written last, so that a half-written file
// never loads as a valid RDB file, even without checksums.
Result<void> overwrite(const std::string& path, const FileReader& source) {
  const Descriptor file(open_retrying(path, O_WRONLY));
  if (!file.is_open()) return system_error("open");
  const auto size = static_cast<off_t>(source.size());
  if (::fallocate(file.get(), FALLOC_FL_KEEP_SIZE, 0, size) != 0 && (errno == ENOSPC || errno == EDQUOT))
    return system_error("fallocate");
  Result<void> done = write_at(file.get(), kBlank, 0);
  if (done) done = sync_descriptor(file.get());
  if (done) done = copy_from(source, kBlank.size(), source.size(), file.get());
  if (done && ::ftruncate(file.get(), size) != 0) done = system_error("truncate");
  if (done) done = sync_descriptor(file.get());
  if (done) done = copy_from(source, 0, kBlank.size(), file.get());
  return done ? sync_descriptor(file.get()) : done;
}

}  // namespace

bool can_write_directory(const std::string& directory) {
  return ::access(directory.empty() ? "." : directory.c_str(), W_OK) == 0 || errno == ENOENT;
}

DumpTarget::DumpTarget(std::string name) : name_(std::move(name)), file_(name_) {
  struct stat info{};
  if (::lstat(name_.c_str(), &info) != 0) return;
  if (S_ISREG(info.st_mode) && mount_of(name_) != mount_of(parent_of(name_))) kind_ = Kind::kMounted;
  if (!S_ISLNK(info.st_mode)) return;
  kind_ = Kind::kOtherLink;
  const auto target = follow_links(name_);
  if (!target || ::access(parent_of(*target).c_str(), W_OK) != 0) return;
  const auto there = FileStamp::of(*target);
  if (there && there->size > 0 && !is_marked(*target)) return;
  if (there && mount_of(*target) != mount_of(parent_of(*target))) return;
  kind_ = Kind::kOwnLink;
  file_ = *target;
}

std::string DumpTarget::directory() const { return file_.substr(0, file_.rfind('/') + 1); }

Result<void> DumpTarget::put(NewFile& fresh) const {
  if (kind_ != Kind::kMounted) {
    mark_as_own(fresh.path());
    return fresh.commit(file_);
  }
  limit_mode(file_);
  limit_mode(fresh.path(), successor_mode(file_));
  if (auto named = fresh.commit(whole_copy()); !named) return named;
  return copy_in();
}

bool DumpTarget::is_half_written() const {
  std::array<char, kBlank.size()> head{};
  std::error_code unknown;
  const auto file = FileReader::open(file_);
  return fs::exists(whole_copy(), unknown) && file && file->read_at(0, head) && head == kBlankHead;
}

Result<void> DumpTarget::copy_in() const {
  const auto copy = FileReader::open(whole_copy());
  if (!copy) return copy.error();
  auto done = overwrite(file_, *copy);
  if (!done && is_half_written()) return done.error().within("a complete copy is in " + whole_copy());
  if (done) mark_as_own(file_);
  ::unlink(whole_copy().c_str());
  return done ? sync_folder_of(name_) : done;
}

std::string DumpTarget::marker_attribute() const {
  return "user.skein." + fs::path(name_).filename().string();
}

// The marker file's name includes a hash of the link's path, because servers in other directories may link to
// the same target.
std::string DumpTarget::marker_path(const std::string& target) const {
  return fmt::format("{}/.{}.{:08x}.saved", parent_of(target), fs::path(target).filename().string(),
                     crc32c(0, name_));
}

// Writes a marker that identifies the new RDB file as this server's. The marker is an extended attribute of
// the data directory. If that cannot be set, it is a hidden file next to the symlink's target. The marker
// also lists the old RDB file, in case the process dies before the rename. Errors are ignored, because
// without a marker a save safely replaces the symlink instead of its target.
void DumpTarget::mark_as_own(const std::string& path) const {
  const bool is_linked = kind_ == Kind::kOwnLink;
  const std::string marker = stamp_of(path) + (is_linked ? stamp_of(file_) : "");
  if (::setxattr(parent_of(name_).c_str(), marker_attribute().c_str(), marker.data(), marker.size(), 0) == 0)
    return;
  if (!is_linked && kind_ != Kind::kMounted) return;
  auto file = NewFile::create(marker_path(file_) + ".new", false);
  if (file && file->write(marker)) (void)file->commit(marker_path(file_));
}

std::string DumpTarget::read_markers(const std::string& target) const {
  std::array<char, 256> bytes{};
  const ssize_t size =
      ::getxattr(parent_of(name_).c_str(), marker_attribute().c_str(), bytes.data(), bytes.size());
  std::string markers(bytes.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
  // Also look for a marker next to the link, because the target may previously have been bind-mounted at that
  // path.
  for (const std::string& beside : {target, name_}) {
    const auto file = FileReader::open(marker_path(beside));
    if (!file) continue;
    if (const auto got = file->read_at(0, bytes)) markers.append(bytes.data(), *got);
  }
  return markers;
}

bool DumpTarget::is_marked(const std::string& target) const {
  const std::string stamp = stamp_of(target);
  return !stamp.empty() && read_markers(target).find(stamp) != std::string::npos;
}

bool DumpTarget::has_marked_other_file(const std::string& target) const {
  return !read_markers(target).empty() && !is_marked(target);
}

}  // namespace skein
