#include <skein/disk/write_out.h>

#include <fcntl.h>

#include <skein/disk/system_error.h>

namespace skein {

namespace {

// Returns whether the error means that the kernel, the file system or a seccomp filter does not support the
// call.
bool is_unsupported(int error) {
  return error == ENOSYS || error == EOPNOTSUPP || error == EINVAL || error == ESPIPE || error == EPERM;
}

}  // namespace

Result<void> write_out(int descriptor, std::uint64_t from, std::uint64_t until, WriteOut how) {
  constexpr unsigned kAndWait =
      SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
  const unsigned flags = how == WriteOut::kBegin ? SYNC_FILE_RANGE_WRITE : kAndWait;
  int failed = 0;
  do
    failed =
        ::sync_file_range(descriptor, static_cast<off64_t>(from), static_cast<off64_t>(until - from), flags);
  while (failed != 0 && errno == EINTR);
  if (failed != 0 && !is_unsupported(errno)) return system_error("sync_file_range");
  return {};
}

}  // namespace skein
