#include <skein/base/quiet_thread.h>

#include <pthread.h>

#include <csignal>
#include <system_error>
#include <utility>

#include <skein/base/memory.h>

namespace skein {

Result<std::thread> start_quiet_thread(std::function<void()> work) {
  // A thread starts with its maker's mask.
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  Result<std::thread> thread = std::thread();
  try {
    // With its own arena, a thread could run out of address space although the main thread has freed memory.
    thread = std::thread([work = std::move(work), arena = current_arena()] {
      use_arena(arena);
      count_this_thread();
      work();
    });
  } catch (const std::system_error& error) {
    thread = Error("cannot start a thread (" + error.code().message() +
                   "). Raise the limit on tasks: pids.max, TasksMax or ulimit -u");
  }
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return thread;
}

}  // namespace skein
