#include <skein/server/process/orphans.h>

#include <csignal>

#include <sys/wait.h>

namespace skein {

void reap_orphans(const std::function<bool(pid_t)>& is_own) {
  // Limit the work per call, because it blocks the event loop.
  constexpr int kAtOnce = 1000;
  for (int i = 0; i < kAtOnce; ++i) {
    siginfo_t ended{};
    if (::waitid(P_ALL, 0, &ended, WEXITED | WNOHANG | WNOWAIT) != 0) return;
    if (ended.si_pid == 0 || is_own(ended.si_pid)) return;
    ::waitpid(ended.si_pid, nullptr, WNOHANG);
  }
}

}  // namespace skein
