// Returns each packet that is routed to a TUN device to the kernel after a fixed delay. delayed_hosts.py uses
// it on kernels without netem.
//
//   skein-delay DEVICE MICROSECONDS
#include <fcntl.h>
#include <linux/if.h>
#include <linux/if_tun.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>

#include <array>
#include <chrono>
#include <deque>
#include <string>
#include <string_view>

#include "tcp_client.h"

namespace skein::bench {
namespace {

using Clock = std::chrono::steady_clock;

struct Packet {
  Clock::time_point due;
  std::string bytes;
};

int open_device(std::string_view name) {
  const int device = ::open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC);
  ifreq request{};
  request.ifr_flags = IFF_TUN | IFF_NO_PI;
  name.copy(request.ifr_name, IFNAMSIZ - 1);
  if (device < 0 || ::ioctl(device, TUNSETIFF, &request) != 0) give_up(name);
  return device;
}

// The queue needs no limit of its own, because TCP's windows limit the bytes in flight.
[[noreturn]] void delay_packets(int device, Clock::duration delay) {
  ::prctl(PR_SET_TIMERSLACK, 1);
  std::deque<Packet> queue;
  std::array<char, 65536> buffer{};
  while (true) {
    for (ssize_t size = 0; (size = ::read(device, buffer.data(), buffer.size())) > 0;)
      queue.push_back({Clock::now() + delay, {buffer.data(), static_cast<std::size_t>(size)}});
    for (; !queue.empty() && queue.front().due <= Clock::now(); queue.pop_front()) {
      if (::write(device, queue.front().bytes.data(), queue.front().bytes.size()) < 0) give_up("write");
    }
    constexpr std::int64_t kSecond = 1'000'000'000;
    const std::int64_t left =
        queue.empty() ? kSecond : std::max<std::int64_t>((queue.front().due - Clock::now()).count(), 0);
    const timespec timeout{.tv_sec = left / kSecond, .tv_nsec = left % kSecond};
    pollfd readable{.fd = device, .events = POLLIN, .revents = 0};
    ::ppoll(&readable, 1, &timeout, nullptr);
  }
}

}  // namespace
}  // namespace skein::bench

int main(int argc, char** argv) {
  if (argc != 3) {
    fmt::print(stderr, "skein-delay DEVICE MICROSECONDS\n");
    return 2;
  }
  skein::bench::delay_packets(skein::bench::open_device(argv[1]),
                              std::chrono::microseconds(std::strtoll(argv[2], nullptr, 10)));
}
