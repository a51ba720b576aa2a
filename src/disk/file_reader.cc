#include <skein/disk/file_reader.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cerrno>
#include <cstring>

namespace skein {

Result<FileReader> FileReader::open(const std::string& path) {
  Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat facts{};
  if (!file.is_open() || ::fstat(file.get(), &facts) != 0) return Error(std::strerror(errno)).within(path);
  return FileReader(file.release(), static_cast<std::uint64_t>(facts.st_size));
}

Result<std::size_t> FileReader::read_at(std::uint64_t offset, std::span<char> into) const {
  for (;;) {
    const ssize_t count = ::pread(descriptor_.get(), into.data(), into.size(), static_cast<off_t>(offset));
    if (count >= 0) return static_cast<std::size_t>(count);
    if (errno != EINTR) return Error(std::strerror(errno));
  }
}

Result<std::size_t> FileReader::read_next(std::span<char> into) const {
  for (;;) {
    const ssize_t count = ::read(descriptor_.get(), into.data(), into.size());
    if (count >= 0) return static_cast<std::size_t>(count);
    if (errno != EINTR) return Error(std::strerror(errno));
  }
}

Result<void> check_state_file_size(const std::string& path) {
  constexpr off_t kMaxBytes = off_t{64} << 20;
  struct stat file{};
  if (::stat(path.c_str(), &file) != 0 || file.st_size <= kMaxBytes) return {};
  return Error("the file is larger than 64 MiB, so it is damaged or was overwritten. Restore the right file")
      .within(path);
}

}  // namespace skein
