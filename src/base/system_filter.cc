#include <skein/base/system_filter.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <cstring>
#include <optional>
#include <vector>

#include <dirent.h>
#include <fcntl.h>
#include <linux/seccomp.h>
#include <pthread.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

namespace skein {

namespace {

constexpr int kFirstOwnDescriptor = 3;

// Makes the system call with arguments that give it no effect.
void probe_call(RiskyCall call) {
  switch (call) {
    case RiskyCall::kChangeOwner: ::syscall(SYS_fchown, -1, -1, -1); return;
    case RiskyCall::kSetAffinity: ::syscall(SYS_sched_setaffinity, 0, 0, nullptr); return;
    case RiskyCall::kSetPriority: ::syscall(SYS_setpriority, -1, 0, 0); return;
    case RiskyCall::kCloseRange: ::syscall(SYS_close_range, ~0U, ~0U, 0); return;
    case RiskyCall::kMemfdCreate: ::syscall(SYS_memfd_create, nullptr, 0); return;
    case RiskyCall::kIoRing:
      ::syscall(SYS_io_uring_setup, 0, nullptr);
      ::syscall(SYS_io_uring_enter, -1, 0, 0, 0, nullptr, 0);
      ::syscall(SYS_io_uring_register, -1, 0, nullptr, 0);
      return;
  }
}

// Returns whether a forked child survives the call, or nullopt if no child could be started. The child
// reports through a pipe, because another thread may reap it.
std::optional<bool> child_survives(RiskyCall call) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return std::nullopt;
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  const pid_t child = ::fork();
  char byte = 0;
  if (child == 0) {
    ::prctl(PR_SET_DUMPABLE, 0);  // Avoid a core dump if the filter kills this child.
    probe_call(call);
    ::_exit(::write(ends[1], &byte, 1) == 1 ? 0 : 1);
  }
  ::close(ends[1]);
  const bool survived = child > 0 && ::read(ends[0], &byte, 1) == 1;
  ::close(ends[0]);
  if (child > 0) ::waitpid(child, nullptr, 0);
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return child > 0 ? std::optional(survived) : std::nullopt;
}

// Uses close_range to close every descriptor from 3 up that is not in `kept`, which must be sorted. Returns
// false on failure.
bool close_ranges(const std::vector<int>& kept) {
  unsigned next = kFirstOwnDescriptor;
  for (const int descriptor : kept) {
    const auto number = static_cast<unsigned>(descriptor);
    if (number < next) continue;
    if (number > next && ::close_range(next, number - 1, 0) != 0) return false;
    next = number + 1;
  }
  return ::close_range(next, ~0U, 0) == 0;
}

// Returns the highest open descriptor plus one. Falls back to the descriptor limit, which may be a billion,
// only if /proc is unavailable.
int end_of_descriptors() {
  DIR* const listing = ::opendir("/proc/self/fd");
  if (listing == nullptr) return ::getdtablesize();
  int end = 0;
  while (const dirent* const entry = ::readdir(listing)) {
    int number = 0;
    std::from_chars(entry->d_name, entry->d_name + std::strlen(entry->d_name), number);
    end = std::max(end, number + 1);
  }
  ::closedir(listing);
  return end;
}

}  // namespace

bool may_call(RiskyCall call) {
  enum class Answer : std::uint8_t { kUnknown, kYes, kNo };
  static std::array<std::atomic<Answer>, static_cast<std::size_t>(RiskyCall::kIoRing) + 1> answers{};
  std::atomic<Answer>& answer = answers[static_cast<std::size_t>(call)];
  if (answer == Answer::kUnknown) {
    const bool is_filtered = ::prctl(PR_GET_SECCOMP) == SECCOMP_MODE_FILTER;
    if (const auto survives = is_filtered ? child_survives(call) : std::optional(true))
      answer = *survives ? Answer::kYes : Answer::kNo;
  }
  return answer == Answer::kYes;
}

void close_all_but(std::span<const int> keeps) {
  std::vector<int> kept(keeps.begin(), keeps.end());
  std::sort(kept.begin(), kept.end());
  if (may_call(RiskyCall::kCloseRange) && close_ranges(kept)) return;
  const int end = end_of_descriptors();
  for (int descriptor = kFirstOwnDescriptor; descriptor < end; ++descriptor) {
    if (!std::binary_search(kept.begin(), kept.end(), descriptor)) ::close(descriptor);
  }
}

}  // namespace skein
