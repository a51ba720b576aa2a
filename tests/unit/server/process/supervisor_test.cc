// What a service manager hears of the node, on a socket of the test's.
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <cstddef>
#include <cstdlib>
#include <optional>
#include <string>

#include <skein/server/process/process.h>

#include "life/driven_node.h"

namespace skein::test_files {
namespace {

// A variable of the environment that is unset while this lives, unless the test sets it.
class BorrowedVariable {
 public:
  explicit BorrowedVariable(const char* name) : name_(name) {
    if (const char* value = std::getenv(name)) before_ = value;
    ::unsetenv(name);
  }
  ~BorrowedVariable() { before_ ? ::setenv(name_, before_->c_str(), 1) : ::unsetenv(name_); }
  BorrowedVariable(const BorrowedVariable&) = delete;
  BorrowedVariable& operator=(const BorrowedVariable&) = delete;

  void set(const std::string& value) const { ::setenv(name_, value.c_str(), 1); }

 private:
  const char* name_;
  std::optional<std::string> before_;
};

class Supervising : public DrivenNode {
 protected:
  ~Supervising() override {
    stop();
    ::close(socket_);
  }

  // `name` as systemd gives it: a path, or "@" and a name in the abstract namespace.
  void listen_at(const std::string& name) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    ASSERT_LT(name.size(), sizeof address.sun_path);
    name.copy(address.sun_path, name.size());
    if (name[0] == '@') address.sun_path[0] = '\0';
    const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());
    ASSERT_EQ(::bind(socket_, reinterpret_cast<sockaddr*>(&address), size), 0);
    notify_socket_.set(name);
  }
  [[nodiscard]] std::string heard() const {
    std::string all;
    std::array<char, 1024> message;
    for (ssize_t size; (size = ::recv(socket_, message.data(), message.size(), MSG_DONTWAIT)) > 0;)
      all.append(message.data(), static_cast<std::size_t>(size));
    return all;
  }
  void start_supervised() {
    listen_at(folder_ / "notify");
    ASSERT_TRUE(start({{"save", "3600 1"}}));
    node_->process.supervised = "systemd";
    ASSERT_EQ(say("SET a 1"), kOk);
  }

  BorrowedVariable notify_socket_{"NOTIFY_SOCKET"};
  BorrowedVariable upstart_job_{"UPSTART_JOB"};
  const int socket_ = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
};

TEST_F(Supervising, ASupervisorCountsWhereItIsBothThereAndWanted) {
  EXPECT_EQ(detect_supervisor(Supervised::kAuto), "no");
  EXPECT_EQ(detect_supervisor(Supervised::kSystemd), "no");
  listen_at(folder_ / "notify");
  EXPECT_EQ(detect_supervisor(Supervised::kAuto), "systemd");
  EXPECT_EQ(detect_supervisor(Supervised::kNo), "no");
  EXPECT_EQ(detect_supervisor(Supervised::kUpstart), "no");
  upstart_job_.set("skein");
  EXPECT_EQ(detect_supervisor(Supervised::kAuto), "upstart");
  EXPECT_EQ(detect_supervisor(Supervised::kSystemd), "systemd");
}

TEST_F(Supervising, SystemdIsReachedInTheAbstractNamespaceAndOnlyByANodeThatItSupervises) {
  listen_at("@" + folder_.string());
  notify_supervisor("no", "STATUS=unasked\n");
  notify_supervisor("systemd", "READY=1\n");
  EXPECT_EQ(heard(), "READY=1\n");
}

TEST_F(Supervising, SystemdHearsOfTheLastSaveAndThenOfTheEnd) {
  start_supervised();
  ASSERT_TRUE(shut_down());
  EXPECT_EQ(heard(), "STATUS=Saving the final RDB snapshot\nSTOPPING=1\n");
}

TEST_F(Supervising, SystemdHearsWhyTheNodeDoesNotEndAndNotThatItStops) {
  start_supervised();
  obstruct_saves();
  ASSERT_FALSE(shut_down());
  const std::string messages = heard();
  EXPECT_TRUE(holds(messages, "\nSTATUS=The final RDB snapshot could not be saved ("));
  EXPECT_TRUE(messages.ends_with("), can't exit.\n")) << messages;
}

}  // namespace
}  // namespace skein::test_files
