#include <skein/disk/child.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <vector>

#include <pthread.h>
#include <sys/wait.h>
#include <unistd.h>

#include <fmt/format.h>

#include <skein/base/memory.h>
#include <skein/base/system_filter.h>

namespace skein {

namespace {

// A terminal sends INT, QUIT and HUP to the whole group, and systemd sends TERM. What becomes of the child is
// then its parent's decision.
void take_own_signals() {
  for (int signal = 1; signal < NSIG; ++signal) ::signal(signal, SIG_DFL);
  for (const int signal : {SIGTERM, SIGINT, SIGQUIT, SIGHUP, SIGUSR2, SIGPIPE}) ::signal(signal, SIG_IGN);
}

[[noreturn]] void be_child(int kept_descriptor, const std::function<void()>& work) {
  take_own_signals();
  close_all_but(std::vector{kept_descriptor});
  sigset_t none;
  sigemptyset(&none);
  pthread_sigmask(SIG_SETMASK, &none, nullptr);
  // The log is closed here.
  on_out_of_memory([](std::size_t) { ::_exit(1); });
  work();
  ::_exit(0);
}

}  // namespace

Result<std::unique_ptr<Child>> Child::start(int kept_descriptor, const std::function<void()>& work) {
  (void)may_call(RiskyCall::kCloseRange);  // the child is to know, and not to fork for it
  // No handler of ours may run in the child, not even before its first line.
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  const pid_t pid = ::fork();
  if (pid == 0) be_child(kept_descriptor, work);
  const int fork_error = errno;
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  if (pid < 0) return Error(fmt::format("fork: {}", std::strerror(fork_error)));
  return std::unique_ptr<Child>(new Child(pid));
}

Child::~Child() {
  ::kill(pid_, SIGKILL);
  while (::waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) {
  }
}

}  // namespace skein
