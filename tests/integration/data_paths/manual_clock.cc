// An LD_PRELOAD library with which a test controls its servers' wall clock, through the file
// SKEIN_CLOCK_FILE. The test can then end TTLs in all servers at one instant, also during a snapshot, whose
// writer thread it can hold. Timeouts are unaffected, because they use the monotonic clocks.
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <ctime>
#include <string_view>

namespace {

struct Controls {
  std::atomic<std::int64_t> unix_millis;
  std::atomic<std::int64_t> holds_writers;  // The writer thread of a new snapshot waits until this is 0.
};

const Controls* map_controls() noexcept {
  const char* const path = std::getenv("SKEIN_CLOCK_FILE");
  if (path == nullptr) std::abort();
  const int file = ::open(path, O_RDONLY | O_CLOEXEC);
  if (file < 0) std::abort();
  const void* const memory = ::mmap(nullptr, sizeof(Controls), PROT_READ, MAP_SHARED, file, 0);
  if (memory == MAP_FAILED) std::abort();
  ::close(file);
  return static_cast<const Controls*>(memory);
}

// This is null while the libraries before this one are initialized.
const Controls* const kControls = map_controls();

}  // namespace

// A snapshot's writer thread names itself before it writes anything.
extern "C" int pthread_setname_np(pthread_t thread, const char* name) noexcept {
  while (std::string_view(name) == "skein-snapshot" && kControls->holds_writers != 0) ::usleep(2000);
  void* const real = ::dlsym(RTLD_NEXT, "pthread_setname_np");
  return reinterpret_cast<decltype(&pthread_setname_np)>(real)(thread, name);
}

// This makes a system call instead of using dlsym, which allocates, because jemalloc reads the clock too.
extern "C" int clock_gettime(clockid_t clock_id, timespec* tp) noexcept {
  if (clock_id != CLOCK_REALTIME || kControls == nullptr)
    return static_cast<int>(::syscall(SYS_clock_gettime, clock_id, tp));
  const std::int64_t millis = kControls->unix_millis;
  *tp = {.tv_sec = millis / 1000, .tv_nsec = millis % 1000 * 1'000'000};
  return 0;
}
