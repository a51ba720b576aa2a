// Loaded before a server's libraries: writes down what it does to the files below $DISK_ROOT, and what of it
// is on the disk. disk_model.py makes of that what a power cut may leave.
//
// $DISK_RECORD gets a line of words for each step, with the bytes that were written behind it:
//   O <process> <descriptor> <new> <path>     opened for writing, or a folder
//   D <process> <descriptor> <another>        of the same file
//   W <process> <descriptor> <offset> <size>  and the bytes
//   T <process> <descriptor> <size>           cut, or made longer
//   S <process> <descriptor> <until>          synced: what stands in the record before `until`
//   R <from>\t<to>    L <from>\t<to>    U <path>    M <path>
// $DISK_BOOT is read in place of the id of the machine's start. $DISK_SYNC_MICROS is how much longer each
// fdatasync takes, $DISK_RENAME_MICROS each rename; with $DISK_WRITES_WAIT what is written during a sync
// waits for it. While the file $DISK_FAULT is there, sync_file_range meets an error that no fsync tells
// again, as the kernel does it. While the file $DISK_HANG exists, each fdatasync of that file hangs.
// While the file $DISK_HOLD_SAVE exists, the rename that completes an RDB file hangs.
//
// While $DISK_SICK is a symbolic link, its text is a fault of all changes below $DISK_ROOT: "error <errno>",
// "delay <milliseconds>" or "hang". With the prefix "sync-", it affects only fsync and fdatasync.
#include <dlfcn.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <cstdarg>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <mutex>
#include <shared_mutex>
#include <string>
#include <string_view>

namespace {

constexpr std::size_t kDescriptors = 65536;
std::array<std::atomic<bool>, kDescriptors> watched;

template <typename Function>
Function next(const char* name) {
  return reinterpret_cast<Function>(::dlsym(RTLD_NEXT, name));
}

std::string absolute(const char* path) {
  if (path[0] == '/') return path;
  std::array<char, 4096> folder;
  return std::string(::getcwd(folder.data(), folder.size())) + "/" + path;
}

bool is_ours(const std::string& path) {
  static const char* const root = std::getenv("DISK_ROOT");
  return root != nullptr && path.starts_with(root);
}

// A child closes what its parent had open.
int record() {
  static std::atomic<int> owner{0};
  static std::atomic<int> descriptor{-1};
  static std::mutex opening;
  if (owner == ::getpid()) return descriptor;
  const std::lock_guard lock(opening);
  if (owner == ::getpid()) return descriptor;
  const char* const path = std::getenv("DISK_RECORD");
  descriptor = path == nullptr
                   ? -1
                   : static_cast<int>(::syscall(SYS_openat, AT_FDCWD, path, O_RDWR | O_APPEND | O_CLOEXEC));
  owner = ::getpid();
  return descriptor;
}

long recorded() {
  struct stat facts{};
  ::fstat(record(), &facts);
  return facts.st_size;
}

void put(const std::string& words, const iovec* parts = nullptr, int count = 0, std::size_t size = 0) {
  std::string text = words + "\n";
  for (int i = 0; i < count && size > 0; ++i) {
    const std::size_t taken = std::min(size, parts[i].iov_len);
    text.append(static_cast<const char*>(parts[i].iov_base), taken);
    size -= taken;
  }
  // In one piece: others write, too.
  if (::syscall(SYS_write, record(), text.data(), text.size()) != static_cast<long>(text.size()))
    std::abort();
}

std::string by(int descriptor) { return std::to_string(::getpid()) + " " + std::to_string(descriptor) + " "; }

bool is_watched(int descriptor) {
  return descriptor >= 0 && static_cast<std::size_t>(descriptor) < kDescriptors && watched[descriptor];
}

// Applies $DISK_SICK. Returns true, and sets errno, if the call must fail.
bool sick_disk_fails(bool is_sync = false) {
  static const char* const link = std::getenv("DISK_SICK");
  while (link != nullptr) {
    std::array<char, 64> text{};
    if (::readlink(link, text.data(), text.size() - 1) < 0) break;
    std::string_view fault = text.data();
    if (is_sync && fault.starts_with("sync-")) fault.remove_prefix(5);
    const char* const space = std::strchr(text.data(), ' ');
    const int number = space == nullptr ? 0 : std::atoi(space);
    if (fault.starts_with("error")) {
      errno = number;
      return true;
    }
    if (fault.starts_with("delay")) ::usleep(static_cast<useconds_t>(number) * 1000);
    if (fault != "hang") break;
    ::usleep(50'000);
  }
  return false;
}

template <typename Open>
int open_file(const std::string& path, int flags, Open&& open) {
  if (is_ours(path) && (flags & O_ACCMODE) != O_RDONLY && sick_disk_fails()) return -1;
  const bool is_new = (flags & O_CREAT) != 0 && ::access(path.c_str(), F_OK) != 0;
  const int descriptor = open();
  if (descriptor < 0 || static_cast<std::size_t>(descriptor) >= kDescriptors) return descriptor;
  watched[descriptor] = is_ours(path) && ((flags & O_ACCMODE) != O_RDONLY || (flags & O_DIRECTORY) != 0);
  if (watched[descriptor]) put("O " + by(descriptor) + (is_new ? "1 " : "0 ") + path);
  return descriptor;
}

ssize_t wrote(int descriptor, ssize_t size, off_t at, const iovec* parts, int count) {
  if (size > 0 && is_watched(descriptor)) {
    put("W " + by(descriptor) + std::to_string(at) + " " + std::to_string(size), parts, count,
        static_cast<std::size_t>(size));
  }
  return size;
}

std::shared_mutex syncing;

void wait_for_sync() {
  static const bool waits = std::getenv("DISK_WRITES_WAIT") != nullptr;
  if (waits) const std::shared_lock lock(syncing);
}

void take_time(const char* variable) {
  if (const char* const micros = std::getenv(variable); micros != nullptr)
    ::usleep(static_cast<useconds_t>(std::atoi(micros)));
}

void take_time_to_sync() {
  std::unique_lock lock(syncing, std::defer_lock);
  if (std::getenv("DISK_WRITES_WAIT") != nullptr) lock.lock();
  take_time("DISK_SYNC_MICROS");
}

template <typename Sync>
int sync_file(int descriptor, Sync&& sync) {
  if (!is_watched(descriptor)) return sync();
  if (sick_disk_fails(true)) return -1;
  const long until = recorded();
  const int failed = sync();
  if (failed == 0) put("S " + by(descriptor) + std::to_string(until));
  return failed;
}

int cut(int descriptor, off_t size, const char* name) {
  if (is_watched(descriptor) && sick_disk_fails()) return -1;
  const int failed = next<int (*)(int, off_t)>(name)(descriptor, size);
  if (failed == 0 && is_watched(descriptor)) put("T " + by(descriptor) + std::to_string(size));
  return failed;
}

int tell(int failed, const char* what, const std::string& path) {
  if (failed == 0 && is_ours(path)) put(what + path);
  return failed;
}

const char* boot_file(const char* path) {
  const char* const own = std::getenv("DISK_BOOT");
  return own != nullptr && std::strcmp(path, "/proc/sys/kernel/random/boot_id") == 0 ? own : path;
}

}  // namespace

extern "C" {

int open(const char* path, int flags, ...) {
  va_list more;
  va_start(more, flags);
  const int mode = (flags & (O_CREAT | O_TMPFILE)) != 0 ? va_arg(more, int) : 0;
  va_end(more);
  return open_file(absolute(path), flags,
                   [&] { return next<int (*)(const char*, int, ...)>("open")(path, flags, mode); });
}
int open64(const char* path, int flags, ...) {
  va_list more;
  va_start(more, flags);
  const int mode = (flags & (O_CREAT | O_TMPFILE)) != 0 ? va_arg(more, int) : 0;
  va_end(more);
  return open(path, flags, mode);
}
int fcntl(int descriptor, int command, ...) {
  va_list more;
  va_start(more, command);
  void* const argument = va_arg(more, void*);
  va_end(more);
  const int done = next<int (*)(int, int, ...)>("fcntl")(descriptor, command, argument);
  if (command != F_DUPFD_CLOEXEC || done < 0 || static_cast<std::size_t>(done) >= kDescriptors) return done;
  watched[done] = is_watched(descriptor);
  if (watched[done]) put("D " + by(descriptor) + std::to_string(done));
  return done;
}
int fcntl64(int descriptor, int command, ...) {
  va_list more;
  va_start(more, command);
  void* const argument = va_arg(more, void*);
  va_end(more);
  return fcntl(descriptor, command, argument);
}
FILE* fopen(const char* path, const char* mode) {
  return next<FILE* (*)(const char*, const char*)>("fopen")(boot_file(path), mode);
}
FILE* fopen64(const char* path, const char* mode) {
  return next<FILE* (*)(const char*, const char*)>("fopen64")(boot_file(path), mode);
}
int close(int descriptor) {
  if (is_watched(descriptor)) watched[descriptor] = false;
  return next<int (*)(int)>("close")(descriptor);
}

ssize_t write(int descriptor, const void* bytes, size_t size) {
  if (is_watched(descriptor) && sick_disk_fails()) return -1;
  static const auto real = next<ssize_t (*)(int, const void*, size_t)>("write");
  const ssize_t done = real(descriptor, bytes, size);
  if (!is_watched(descriptor)) return done;
  const iovec part{const_cast<void*>(bytes), size};
  return wrote(descriptor, done, ::lseek(descriptor, 0, SEEK_CUR) - done, &part, 1);
}
ssize_t pwrite(int descriptor, const void* bytes, size_t size, off_t at) {
  if (is_watched(descriptor) && sick_disk_fails()) return -1;
  const iovec part{const_cast<void*>(bytes), size};
  return wrote(descriptor,
               next<ssize_t (*)(int, const void*, size_t, off_t)>("pwrite")(descriptor, bytes, size, at), at,
               &part, 1);
}
ssize_t pwrite64(int descriptor, const void* bytes, size_t size, off_t at) {
  return pwrite(descriptor, bytes, size, at);
}
ssize_t pwritev(int descriptor, const iovec* parts, int count, off_t at) {
  wait_for_sync();
  if (is_watched(descriptor) && sick_disk_fails()) return -1;
  return wrote(descriptor,
               next<ssize_t (*)(int, const iovec*, int, off_t)>("pwritev")(descriptor, parts, count, at), at,
               parts, count);
}
ssize_t pwritev64(int descriptor, const iovec* parts, int count, off_t at) {
  return pwritev(descriptor, parts, count, at);
}

int ftruncate(int descriptor, off_t size) { return cut(descriptor, size, "ftruncate"); }
int ftruncate64(int descriptor, off_t size) { return cut(descriptor, size, "ftruncate64"); }
int fsync(int descriptor) {
  return sync_file(descriptor, [&] { return next<int (*)(int)>("fsync")(descriptor); });
}
int fdatasync(int descriptor) {
  const char* const hang = std::getenv("DISK_HANG");
  struct stat named{};
  struct stat opened{};
  while (hang != nullptr && ::stat(hang, &named) == 0 && ::fstat(descriptor, &opened) == 0 &&
         named.st_ino == opened.st_ino)
    ::usleep(10'000);
  take_time_to_sync();
  return sync_file(descriptor, [&] { return next<int (*)(int)>("fdatasync")(descriptor); });
}

int sync_file_range(int descriptor, off64_t from, off64_t size, unsigned flags) {
  const char* const fault = std::getenv("DISK_FAULT");
  if (fault != nullptr && ::access(fault, F_OK) == 0) {
    errno = EIO;
    return -1;
  }
  return next<int (*)(int, off64_t, off64_t, unsigned)>("sync_file_range")(descriptor, from, size, flags);
}

int rename(const char* from, const char* to) {
  take_time("DISK_RENAME_MICROS");
  const char* const hold = std::getenv("DISK_HOLD_SAVE");
  while (hold != nullptr && std::string_view(to).ends_with(".rdb") && ::access(hold, F_OK) == 0)
    ::usleep(10'000);
  if (is_ours(absolute(from)) && sick_disk_fails()) return -1;
  return tell(next<int (*)(const char*, const char*)>("rename")(from, to), "R ",
              absolute(from) + "\t" + absolute(to));
}
int link(const char* from, const char* to) {
  return tell(next<int (*)(const char*, const char*)>("link")(from, to), "L ",
              absolute(from) + "\t" + absolute(to));
}
int unlink(const char* path) {
  return tell(next<int (*)(const char*)>("unlink")(path), "U ", absolute(path));
}
int remove(const char* path) {
  return tell(next<int (*)(const char*)>("remove")(path), "U ", absolute(path));
}
int mkdir(const char* path, mode_t mode) {
  return tell(next<int (*)(const char*, mode_t)>("mkdir")(path, mode), "M ", absolute(path));
}

}  // extern "C"
