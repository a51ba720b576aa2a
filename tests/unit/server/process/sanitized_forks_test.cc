// GCC 12's sanitizers do not lock their allocator around a fork, as jemalloc does. A lock that another
// thread holds at that moment stays locked in the child, which then never ends. A test forks within
// milliseconds of its node's start, while the job thread sets itself up: in this program a fork therefore
// waits until the other threads sleep.
#ifdef SKEIN_SANITIZED

#include <pthread.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <filesystem>
#include <fstream>
#include <string>
#include <thread>

#include <gtest/gtest.h>

#include <skein/base/clock.h>
#include <skein/server/process/job_thread.h>

namespace skein {
namespace {

bool other_threads_sleep() {
  for (const auto& thread : std::filesystem::directory_iterator("/proc/self/task")) {
    if (thread.path().filename() == std::to_string(::gettid())) continue;
    // Empty for a thread that has ended meanwhile. The state follows the name, which may have blanks.
    std::string facts;
    std::getline(std::ifstream(thread.path() / "stat"), facts);
    if (facts.find(") R ") != std::string::npos || facts.find(") D ") != std::string::npos) return false;
  }
  return true;
}

void await_other_threads() {
  const MonoTime deadline = read_boot_clock() + seconds{10};
  while (!other_threads_sleep() && read_boot_clock() < deadline) std::this_thread::yield();
}

const int kForksWait = ::pthread_atfork(await_other_threads, nullptr, nullptr);

TEST(SanitizedForks, WaitForAJobThatRuns) {
  ASSERT_EQ(kForksWait, 0);
  std::atomic<bool> has_begun = false;
  std::atomic<bool> has_ended = false;
  asio::io_context loop;
  JobThread jobs(loop);
  jobs.submit([&] {
    const MonoTime end = read_boot_clock() + milliseconds{50};
    has_begun = true;
    while (read_boot_clock() < end) std::this_thread::yield();
    has_ended = true;
  });
  while (!has_begun) std::this_thread::yield();
  const pid_t child = ::fork();
  if (child == 0) ::_exit(has_ended ? 0 : 1);
  int status = -1;
  ASSERT_EQ(::waitpid(child, &status, 0), child);
  EXPECT_EQ(status, 0);
}

}  // namespace
}  // namespace skein

#endif
