// A library for LD_PRELOAD that records the most CPU time that a server's main thread has spent between two
// calls of epoll_wait. It stores nanoseconds in the 8-byte file $STALL_FILE, which stalls.py reads and
// resets.
#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <ctime>

#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <unistd.h>

namespace {

std::int64_t thread_nanos() {
  timespec time{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return time.tv_sec * 1'000'000'000 + time.tv_nsec;
}

std::int64_t* map_result() {
  const char* const path = std::getenv("STALL_FILE");
  if (path == nullptr) std::abort();
  const int file = open(path, O_RDWR | O_CLOEXEC);
  void* const memory = mmap(nullptr, sizeof(std::int64_t), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (memory == MAP_FAILED) std::abort();
  close(file);
  return static_cast<std::int64_t*>(memory);
}

}  // namespace

extern "C" [[gnu::visibility("default")]] int epoll_wait(int epfd, epoll_event* events, int maxevents,
                                                         int timeout) {
  thread_local const bool is_main = gettid() == getpid();
  if (!is_main) return epoll_pwait(epfd, events, maxevents, timeout, nullptr);
  static std::int64_t* const longest = map_result();
  static std::int64_t woke_at = thread_nanos();
  *longest = std::max(*longest, thread_nanos() - woke_at);
  const int count = epoll_pwait(epfd, events, maxevents, timeout, nullptr);
  woke_at = thread_nanos();
  return count;
}
