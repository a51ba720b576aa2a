// What any server pays the kernel: one epoll_wait for all that are ready, one receive and one send for each
// request, and nothing of its own. It keeps no data: a GET is answered with as many bytes as a SET had.
//
//   tests/bench/sizes.py --peer "$PWD/build/release/bin/skein-floor" --sizes 4000 --pipelines 1
//   tests/bench/sizes.py --peer "$PWD/build/release/bin/skein-floor" --connections 1,2,5,20,50,200
//
// Beside the same figures for redis-server that tells how low a ratio can be on a machine.
//
// A large value is sent from where it lies, one of as many as sizes.py stores, as reading it from memory that
// no cache holds is most of the work. With SKEIN_SERVER naming this program it stands beside any peer.
//
// It publishes, too, to whoever has subscribed to anything (listeners.py): by one send to each of them for
// all the calls that came with one receive.

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <map>
#include <random>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace {

using std::string_view;

constexpr string_view kSubscribe = "\r\nSUBSCRIBE\r\n";
constexpr string_view kPublish = "\r\nPUBLISH\r\n";
constexpr string_view kMessage = "\r\nmessage\r\n";
static_assert(kPublish.size() == kMessage.size());

// Each request begins with the only asterisk in it that a number follows, as the load generator words them.
class Replies {
 public:
  string_view to(string_view input) {
    const string_view reply = reply_to(input);
    replies_.clear();
    for (std::size_t at = input.find('*'); at != string_view::npos; at = input.find('*', at + 1)) {
      if (input.substr(at + 1, 1) != "\r") replies_ += reply;
    }
    return replies_;
  }
  [[nodiscard]] std::size_t value_size() const { return size_; }

 private:
  string_view reply_to(string_view input) {
    if (input.find("GET") != string_view::npos) return value_;
    if (input.find("PING") != string_view::npos) return "+PONG\r\n";
    if (input.find(kPublish) != string_view::npos || input.find(kSubscribe) != string_view::npos)
      return ":1\r\n";
    // The last length in a SET is its value's; one that is cut off is shorter than the others.
    if (const std::size_t at = input.rfind('$'); at != string_view::npos) {
      const std::size_t size = std::strtoull(input.data() + at + 1, nullptr, 10);
      if (size > size_) {
        size_ = size;
        value_ = "$" + std::to_string(size) + "\r\n" + std::string(size, 'v') + "\r\n";
      }
    }
    return "+OK\r\n";
  }

  std::size_t size_ = 0;
  std::string value_ = "$-1\r\n";
  std::string replies_;
};

// Replies to GETs of large values: no copy but the kernel's, and no wait for a socket that is full.
class LargeValues {
 public:
  static constexpr std::size_t kFrom = std::size_t{16} * 1024;

  void answer(int descriptor, string_view input, std::size_t size) {
    if (replies_.empty()) store(size);
    std::vector<iovec>& owed = owed_[descriptor];
    for (auto count = std::count(input.begin(), input.end(), '*'); count > 0; --count)
      owed.push_back({replies_.data() + random_() % (replies_.size() / length_) * length_, length_});
  }
  // True when all has left.
  bool send(int descriptor) {
    std::vector<iovec>& owed = owed_[descriptor];
    while (!owed.empty()) {
      msghdr message{};
      message.msg_iov = owed.data();
      message.msg_iovlen = std::min(owed.size(), kInOneSend);
      const ssize_t sent = ::sendmsg(descriptor, &message, MSG_NOSIGNAL | MSG_DONTWAIT);
      if (sent < 0) return false;
      auto left = static_cast<std::size_t>(sent);
      std::size_t whole = 0;
      while (whole < owed.size() && left >= owed[whole].iov_len) left -= owed[whole++].iov_len;
      owed.erase(owed.begin(), owed.begin() + static_cast<std::ptrdiff_t>(whole));
      if (whole == message.msg_iovlen) continue;
      owed.front() = {static_cast<char*>(owed.front().iov_base) + left, owed.front().iov_len - left};
      return false;
    }
    return true;
  }
  void forget(int descriptor) { owed_.erase(descriptor); }

 private:
  static constexpr std::size_t kDataSet = 800'000'000;
  static constexpr std::size_t kInOneSend = 128;

  void store(std::size_t size) {
    const std::string reply = "$" + std::to_string(size) + "\r\n" + std::string(size, 'v') + "\r\n";
    length_ = reply.size();
    replies_.reserve(kDataSet + length_);
    while (replies_.size() < kDataSet) replies_ += reply;
  }

  std::string replies_;
  std::size_t length_ = 0;  // of one reply
  std::minstd_rand random_{std::random_device{}()};
  std::map<int, std::vector<iovec>> owed_;
};

class Listeners {
 public:
  // `input` is what `descriptor` sent. Calls that publish differ from what is sent in one word.
  void hear(int descriptor, std::span<char> input) {
    const string_view text(input.data(), input.size());
    if (text.find(kSubscribe) != string_view::npos) descriptors_.push_back(descriptor);
    std::size_t at = text.find(kPublish);
    if (at == string_view::npos) return;
    for (; at != string_view::npos; at = text.find(kPublish, at))
      kMessage.copy(input.data() + at, kMessage.size());
    for (const int listener : descriptors_) ::send(listener, input.data(), input.size(), MSG_NOSIGNAL);
  }
  void forget(int descriptor) { std::erase(descriptors_, descriptor); }

 private:
  std::vector<int> descriptors_;
};

int listen_on(const std::string& address, int port) {
  const int descriptor = ::socket(AF_INET, SOCK_STREAM, 0);
  const int on = 1;
  ::setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  sockaddr_in at{};
  at.sin_family = AF_INET;
  at.sin_port = htons(static_cast<std::uint16_t>(port));
  ::inet_pton(AF_INET, address.c_str(), &at.sin_addr);
  if (::bind(descriptor, reinterpret_cast<sockaddr*>(&at), sizeof at) != 0 || ::listen(descriptor, 512) != 0)
    return -1;
  return descriptor;
}

}  // namespace

int main(int argc, char** argv) {
  std::string address = "127.0.0.1";
  int port = 6379;
  for (int i = 1; i + 1 < argc; ++i) {
    if (string_view(argv[i]) == "--port") port = std::atoi(argv[i + 1]);
    if (string_view(argv[i]) == "--bind") address = argv[i + 1];
  }
  const int listener = listen_on(address, port);
  if (listener < 0) return 1;
  const int set = ::epoll_create1(0);
  epoll_event event{.events = EPOLLIN, .data = {.fd = listener}};
  ::epoll_ctl(set, EPOLL_CTL_ADD, listener, &event);
  std::array<epoll_event, 512> ready{};
  std::array<char, 64 * 1024> input{};
  Replies replies;
  LargeValues large;
  Listeners listeners;
  const auto send_large = [&](int descriptor, bool waits_for_room) {
    if (large.send(descriptor) != waits_for_room) return;
    epoll_event wanted{.events = waits_for_room ? EPOLLIN : EPOLLOUT, .data = {.fd = descriptor}};
    ::epoll_ctl(set, EPOLL_CTL_MOD, descriptor, &wanted);
  };
  while (true) {
    const int count = ::epoll_wait(set, ready.data(), static_cast<int>(ready.size()), -1);
    for (int i = 0; i < count; ++i) {
      const int descriptor = ready[static_cast<std::size_t>(i)].data.fd;
      if (descriptor == listener) {
        event.data.fd = ::accept(listener, nullptr, nullptr);
        const int on = 1;
        ::setsockopt(event.data.fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
        ::epoll_ctl(set, EPOLL_CTL_ADD, event.data.fd, &event);
        continue;
      }
      if (ready[static_cast<std::size_t>(i)].events == EPOLLOUT) {
        send_large(descriptor, true);
        continue;
      }
      const ssize_t size = ::recv(descriptor, input.data(), input.size() - 1, 0);
      if (size <= 0) {
        listeners.forget(descriptor);
        large.forget(descriptor);
        ::close(descriptor);
        continue;
      }
      input[static_cast<std::size_t>(size)] = '\0';
      const string_view request(input.data(), static_cast<std::size_t>(size));
      if (replies.value_size() >= LargeValues::kFrom && request.find("GET") != string_view::npos) {
        large.answer(descriptor, request, replies.value_size());
        send_large(descriptor, false);
        continue;
      }
      const string_view reply = replies.to(request);
      ::send(descriptor, reply.data(), reply.size(), MSG_NOSIGNAL);
      listeners.hear(descriptor, {input.data(), static_cast<std::size_t>(size)});
    }
  }
}
