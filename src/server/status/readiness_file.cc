#include "readiness_file.h"

#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <system_error>

#include <skein/base/system_filter.h>

namespace skein {

namespace {

constexpr std::size_t kReadinessFieldWidth = 15;
constexpr std::size_t kReadinessLineSize = 2 * (kReadinessFieldWidth + 1);

}  // namespace

ReadinessFile::~ReadinessFile() {
  if (line_ != nullptr) ::munmap(line_, kReadinessLineSize);
}

Result<void> ReadinessFile::create() {
  // Check the file size limit first, because exceeding it would raise SIGXFSZ.
  if (rlimit limit{}; ::getrlimit(RLIMIT_FSIZE, &limit) == 0 && limit.rlim_cur < kReadinessLineSize)
    return Error("'ulimit -f' is too low");
  if (!may_call(RiskyCall::kMemfdCreate)) return Error("a system call filter forbids memfd_create");
  descriptor_ = Descriptor(::memfd_create("skein-readiness", MFD_CLOEXEC));
  void* mapping = MAP_FAILED;
  // Writing the last byte allocates the page now, so that `publish` cannot fail later.
  if (descriptor_.is_open() && ::pwrite(descriptor_.get(), "\n", 1, kReadinessLineSize - 1) == 1)
    mapping = ::mmap(nullptr, kReadinessLineSize, PROT_READ | PROT_WRITE, MAP_SHARED, descriptor_.get(), 0);
  if (mapping == MAP_FAILED) return Error(std::generic_category().message(errno));
  line_ = static_cast<char*>(mapping);
  publish(Readiness::kLoading);
  return {};
}

void ReadinessFile::publish(Readiness readiness) {
  if (line_ == nullptr) return;
  // This runs on every tick of an idle server, where fmt's cold code would cost more than all other work
  // here.
  std::array<char, kReadinessLineSize> line;
  line.fill(' ');
  std::uint64_t rest = ++counter_;
  for (std::size_t i = kReadinessFieldWidth; i-- > 0; rest /= 10)
    line[i] = static_cast<char>('0' + rest % 10);
  readiness_name(readiness).copy(&line[kReadinessFieldWidth + 1], kReadinessFieldWidth);
  line.back() = '\n';
  std::ranges::copy(line, line_);
}

}  // namespace skein
