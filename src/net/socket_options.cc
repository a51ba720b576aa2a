#include <skein/net/socket_options.h>

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstdint>

namespace skein {

namespace {

void set_option(int descriptor, int level, int name, int value) {
  ::setsockopt(descriptor, level, name, &value, sizeof value);
}

}  // namespace

void SocketOptions::set_no_delay(bool on) const {
  set_option(descriptor_, IPPROTO_TCP, TCP_NODELAY, on ? 1 : 0);
}

void SocketOptions::set_keep_alive(seconds idle) const {
  set_option(descriptor_, SOL_SOCKET, SO_KEEPALIVE, idle.count() > 0 ? 1 : 0);
  if (idle.count() <= 0) return;
  // The longest that the system takes.
  const auto first = static_cast<int>(std::min<std::int64_t>(idle.count(), 32767));
  set_option(descriptor_, IPPROTO_TCP, TCP_KEEPIDLE, first);
  set_option(descriptor_, IPPROTO_TCP, TCP_KEEPINTVL, std::max(first / 3, 1));
  set_option(descriptor_, IPPROTO_TCP, TCP_KEEPCNT, 3);
}

void SocketOptions::set_mark(std::uint32_t mark) const {
  if (mark != 0) set_option(descriptor_, SOL_SOCKET, SO_MARK, static_cast<int>(mark));
}

void SocketOptions::close_on_exec() const { ::fcntl(descriptor_, F_SETFD, FD_CLOEXEC); }

void SocketOptions::acknowledge_at_once() const { set_option(descriptor_, IPPROTO_TCP, TCP_QUICKACK, 1); }

}  // namespace skein
