#include <skein/disk/name_claim.h>

#include <skein/base/checksums.h>

#include <skein/disk/descriptor.h>

namespace skein {

namespace {

struct flock lock_of_byte(short type, long offset) {
  struct flock lock {};
  lock.l_type = type;
  lock.l_whence = SEEK_SET;
  lock.l_start = offset;
  lock.l_len = 1;
  return lock;
}

}  // namespace

// A directory can only be opened read-only, so this takes a read lock, which several processes can hold at
// once.
NameClaim::NameClaim(const std::string& directory, std::string_view name)
    : descriptor_(open_retrying(directory.empty() ? "." : directory, O_RDONLY | O_DIRECTORY)),
      offset_(static_cast<long>(crc64(0, name) >> 2)) {
  struct flock lock = lock_of_byte(F_RDLCK, offset_);
  (void)::fcntl(descriptor_.get(), F_OFD_SETLK, &lock);
}

bool NameClaim::is_shared() const {
  struct flock lock = lock_of_byte(F_WRLCK, offset_);
  return ::fcntl(descriptor_.get(), F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

}  // namespace skein
