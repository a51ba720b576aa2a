#include <skein/disk/child.h>

#include <gtest/gtest.h>

#include <cerrno>
#include <csignal>
#include <string>
#include <string_view>
#include <utility>

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

namespace skein {
namespace {

// Of one end, what another process writes into the other.
class Pipe {
 public:
  Pipe() { EXPECT_EQ(::pipe2(ends_, O_CLOEXEC), 0); }
  ~Pipe() {
    ::close(ends_[0]);
    if (ends_[1] >= 0) ::close(ends_[1]);
  }
  [[nodiscard]] int in() const { return ends_[1]; }
  std::string read_all() {
    ::close(std::exchange(ends_[1], -1));
    std::string all;
    char buffer[256];
    for (ssize_t got = 0; (got = ::read(ends_[0], buffer, sizeof buffer)) > 0;)
      all.append(buffer, static_cast<std::size_t>(got));
    return all;
  }

 private:
  int ends_[2] = {-1, -1};
};

void say(int descriptor, std::string_view text) { (void)!::write(descriptor, text.data(), text.size()); }

TEST(Child, DoesItsWorkOnACopy) {
  int number = 1;
  Pipe pipe;
  const auto child = Child::start(pipe.in(), [&] { say(pipe.in(), std::to_string(++number)); });
  ASSERT_TRUE(child);
  EXPECT_EQ(pipe.read_all(), "2");
  EXPECT_EQ(number, 1);
}

TEST(Child, HasNothingOpenButWhatItIsGiven) {
  Pipe given;
  const Pipe other;
  const auto child = Child::start(given.in(), [&] {
    say(given.in(), ::fcntl(other.in(), F_GETFD) < 0 ? "closed" : "open");
    for (int i = 3; i < 256; ++i) {
      if (::fcntl(i, F_GETFD) >= 0) say(given.in(), " +");
    }
  });
  EXPECT_EQ(given.read_all(), "closed +");
}

// What the handlers of a server do is not for its children: here they would say so in the pipe.
int handler_pipe = -1;

TEST(Child, RunsNoHandlerOfItsParent) {
  Pipe pipe;
  handler_pipe = pipe.in();
  struct sigaction action{};
  struct sigaction before{};
  action.sa_handler = [](int) { say(handler_pipe, "parent's handler"); };
  ASSERT_EQ(sigaction(SIGALRM, &action, &before), 0);
  const auto child = Child::start(pipe.in(), [&] {
    for (const int signal : {SIGINT, SIGTERM, SIGUSR2}) std::raise(signal);
    say(pipe.in(), "ignored");
    std::raise(SIGALRM);
    say(pipe.in(), ", still here");
  });
  sigaction(SIGALRM, &before, nullptr);
  EXPECT_EQ(pipe.read_all(), "ignored");
}

TEST(Child, IsKilledAndReapedWhenItIsDestroyed) {
  const Pipe pipe;
  auto child = Child::start(pipe.in(), [] { ::pause(); });
  ASSERT_TRUE(child);
  const pid_t pid = (*child)->pid();
  child->reset();
  EXPECT_EQ(::waitpid(pid, nullptr, WNOHANG), -1);
  EXPECT_EQ(errno, ECHILD);
}

}  // namespace
}  // namespace skein
