#include <skein/disk/safe_file.h>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <utility>

#include <fmt/format.h>

#include <skein/base/system_filter.h>
#include <skein/disk/directory_sync.h>
#include <skein/disk/dump_target.h>
#include <skein/disk/file_mode.h>
#include <skein/disk/leftovers.h>

#include <skein/disk/descriptor.h>
#include <skein/disk/system_error.h>

namespace skein {

namespace {

bool is_same_file(int fd, const std::string& path) {
  struct stat by_fd{};
  struct stat by_name{};
  return ::fstat(fd, &by_fd) == 0 && ::stat(path.c_str(), &by_name) == 0 && by_fd.st_dev == by_name.st_dev &&
         by_fd.st_ino == by_name.st_ino;
}

void copy_rights(int from, int to) {
  struct stat old{};
  struct stat fresh{};
  if (::fstat(from, &old) != 0 || ::fstat(to, &fresh) != 0) return;
  (void)!::fchmod(to, (old.st_mode & kFileMode) | kPrivateFileMode);
  const bool has_other_owner = old.st_uid != fresh.st_uid || old.st_gid != fresh.st_gid;
  if (!has_other_owner || !may_call(RiskyCall::kChangeOwner)) return;
  // Only root can keep another owner. Keeping the group still lets its members read the file.
  if (::fchown(to, old.st_uid, old.st_gid) != 0) (void)!::fchown(to, fresh.st_uid, old.st_gid);
}

// The directory or the name does not allow what replacing needs, while the file itself may
// well be written: a file mounted alone, a folder of somebody else's, a read-only one.
bool is_about_the_name(int error) {
  return error == EBUSY || error == EXDEV || error == EACCES || error == EPERM || error == EROFS ||
         error == ETXTBSY || error == EISDIR;
}

Result<std::string> read_all(int descriptor) {
  std::string content;
  char buffer[16384];
  for (;;) {
    const ssize_t got = ::pread(descriptor, buffer, sizeof buffer, static_cast<off_t>(content.size()));
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return system_error("cannot read");
    if (got == 0) return content;
    content.append(buffer, static_cast<std::size_t>(got));
  }
}

std::string temporary_of(const std::string& path) { return fmt::format("{}.tmp-{}", path, ::getpid()); }
std::string copy_of(const std::string& path) { return path + ".whole"; }

// A temporary file is its owner's alone until it is given other rights: it may get passwords.
int make_temporary(const std::string& temporary) {
  const auto make = [&] { return open_retrying(temporary, O_RDWR | O_CREAT | O_EXCL, S_IRUSR | S_IWUSR); };
  const int fd = make();
  if (fd >= 0 || errno != EEXIST) return fd;
  // Left behind by a process that had this number before and was killed in the middle.
  ::unlink(temporary.c_str());
  return make();
}

Result<void> put_new_file(const std::string& temporary, const std::string& path, std::string_view content) {
  const Descriptor fresh(make_temporary(temporary));
  if (!fresh.is_open()) return system_error("cannot make a temporary file");
  hold_unfinished(fresh.get());
  auto done = write_at(fresh.get(), content, 0);
  if (done) done = sync_descriptor(fresh.get());
  if (done && ::rename(temporary.c_str(), path.c_str()) != 0) done = system_error("cannot rename");
  if (done) return sync_folder_of(path);
  ::unlink(temporary.c_str());
  return done;
}

}  // namespace

std::string LockedFile::resolve(const std::string& path) {
  std::error_code failed;
  auto absolute = std::filesystem::absolute(path, failed);
  if (failed) return path;  // opening it will say why
  if (auto target = std::filesystem::canonical(absolute, failed); !failed) return target.string();
  // The folder alone may be one behind a link.
  if (auto folder = std::filesystem::canonical(absolute.parent_path(), failed); !failed) {
    return (folder / absolute.filename()).string();
  }
  return absolute.string();
}

Result<LockedFile> LockedFile::open(std::string path) {
  path = resolve(path);
  for (;;) {
    Descriptor fd(open_retrying(path, O_RDWR | O_CREAT));
    if (!fd.is_open()) return system_error("cannot open").within(path);
    if (::flock(fd.get(), LOCK_EX | LOCK_NB) != 0) {
      if (errno == EWOULDBLOCK) {
        return Error(
                   "already used by another process; give each node its own file. If a network file system holds a stale lock from a host that is down, replace the file with a copy")
            .within(path);
      }
      return system_error("cannot lock").within(path);
    }
    // Whoever held it may have replaced it between the two calls; the lock is then on a
    // file that has lost its name.
    if (!is_same_file(fd.get(), path)) continue;
    // What is read will be acted on, so first it is made certain: the process that wrote it
    // may have been killed before it had synced.
    if (auto synced = sync_descriptor(fd.get()); !synced) return synced.error().within(path);
    if (auto synced = sync_folder_of(path); !synced) return synced.error().within(path);
    remove_unfinished_replacements(path);
    return LockedFile(std::move(path), fd.release());
  }
}

Result<std::string> LockedFile::read() const {
  auto text = read_all(descriptor_.get());
  if (!text) return text.error().within(path_);
  return whole_text(path_, std::move(*text));
}

Result<void> LockedFile::replace(std::string_view content) {
  bool may_write_in_place = false;
  auto done = replace_by_rename(content, may_write_in_place);
  if (!done && may_write_in_place) done = overwrite(content);
  if (!done) return done.error().within(path_);
  return {};
}

Result<void> LockedFile::replace_whole(std::string_view content) {
  bool may_write_in_place = false;
  auto done = replace_by_rename(content, may_write_in_place);
  if (!done && may_write_in_place) done = overwrite_behind_copy(content);
  if (!done) return done.error().within(path_);
  return {};
}

Result<void> LockedFile::remove() {
  auto emptied = replace({});
  return ::unlink(path_.c_str()) == 0 ? Result<void>() : emptied;
}

Result<void> LockedFile::replace_by_rename(std::string_view content, bool& may_write_in_place) {
  const std::string temporary = temporary_of(path_);
  const int fd = make_temporary(temporary);
  if (fd < 0) {
    may_write_in_place = is_about_the_name(errno);
    return system_error("cannot make a temporary file");
  }
  Descriptor fresh(fd);
  const auto give_up = [&](Error error) {
    ::unlink(temporary.c_str());
    return error;
  };
  // Before it has the name: nobody may find the new file unlocked.
  if (::flock(fresh.get(), LOCK_EX | LOCK_NB) != 0) return give_up(system_error("cannot lock"));
  copy_rights(descriptor_.get(), fresh.get());
  if (auto written = write_at(fresh.get(), content, 0); !written) return give_up(written.error());
  if (auto synced = sync_descriptor(fresh.get()); !synced) return give_up(synced.error());
  if (::rename(temporary.c_str(), path_.c_str()) != 0) {
    may_write_in_place = is_about_the_name(errno);
    return give_up(system_error("cannot rename"));
  }
  // The new one has the name: it is ours whether or not the directory can be synced.
  const Descriptor replaced(std::exchange(descriptor_, std::move(fresh)));
  return sync_folder_of(path_);
}

// The longer old text is blanked before it is cut, so that a crash in between leaves empty
// lines behind the new text and no half of an old one.
Result<void> LockedFile::overwrite(std::string_view content) {
  struct stat old{};
  if (::fstat(descriptor_.get(), &old) != 0) return system_error("stat");
  limit_mode(descriptor_.get());
  std::string text(content);
  text.resize(std::max(text.size(), static_cast<std::size_t>(old.st_size)), '\n');
  if (auto written = write_at(descriptor_.get(), text, 0); !written) return written;
  if (auto synced = sync_descriptor(descriptor_.get()); !synced) return synced;
  if (text.size() == content.size()) return {};
  if (::ftruncate(descriptor_.get(), static_cast<off_t>(content.size())) != 0)
    return system_error("truncate");
  return sync_descriptor(descriptor_.get());
}

Result<void> LockedFile::overwrite_behind_copy(std::string_view content) {
  if (content.empty() || !can_write_directory(std::filesystem::path(path_).parent_path()))
    return overwrite(content);
  const auto begin_with = [&](char first) {
    auto written = write_at(descriptor_.get(), {&first, 1}, 0);
    return written ? sync_descriptor(descriptor_.get()) : written;
  };
  auto done = put_new_file(temporary_of(path_), copy_of(path_), content);
  if (done) done = begin_with('\0');
  if (done) done = overwrite('\0' + std::string(content.substr(1)));
  if (done) done = begin_with(content[0]);
  if (done) ::unlink(copy_of(path_).c_str());
  return done;
}

Result<void> write_whole_file(const std::string& path, std::string_view content) {
  if (const std::string place = LockedFile::resolve(path); ::access(place.c_str(), F_OK) != 0) {
    auto made = put_new_file(temporary_of(place), place, content);
    return made ? made : made.error().within(place);
  }
  auto file = LockedFile::open(path);
  return file ? file->replace_whole(content) : file.error();
}

std::string whole_text(const std::string& path, std::string text) {
  if (!text.starts_with('\0')) return text;
  const Descriptor copy(open_retrying(copy_of(LockedFile::resolve(path)), O_RDONLY | O_NOFOLLOW));
  struct stat facts{};
  if (!copy.is_open() || ::fstat(copy.get(), &facts) != 0 || facts.st_uid != ::geteuid()) return text;
  auto whole = read_all(copy.get());
  return whole ? std::move(*whole) : std::move(text);
}

}  // namespace skein
