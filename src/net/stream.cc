#include <skein/net/stream.h>

#include <fcntl.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include <asio/error.hpp>

#include <skein/base/clock.h>

namespace skein {

namespace {

// Receives and sends of one piece, which nearly all are, go past the library: there each is a point where a
// thread may be cancelled, which no thread of ours is, and that costs two atomic instructions a call.

asio::error_code last_error() { return {errno, asio::error::get_system_category()}; }

bool wait_for(int descriptor, short events, MonoTime deadline) {
  for (;;) {
    const auto left = std::chrono::ceil<milliseconds>(deadline - read_boot_clock());
    if (left.count() <= 0) return false;
    pollfd one{.fd = descriptor, .events = events, .revents = 0};
    const int ready = ::poll(&one, 1, static_cast<int>(std::min<std::int64_t>(left.count(), INT32_MAX)));
    if (ready > 0) return true;
    if (ready < 0 && errno != EINTR) return false;
  }
}
}  // namespace

bool would_block(const asio::error_code& error) {
  return error == asio::error::would_block || error == asio::error::try_again ||
         error == asio::error::interrupted;
}

ByteStream::ByteStream(int descriptor) : descriptor_(descriptor) {
  ::fcntl(descriptor_, F_SETFL, ::fcntl(descriptor_, F_GETFL) | O_NONBLOCK);
}

ByteStream::ByteStream(ByteStream&& other) noexcept
    : descriptor_(std::exchange(other.descriptor_, -1)), coding_(std::move(other.coding_)) {}

ByteStream& ByteStream::operator=(ByteStream&& other) noexcept {
  std::swap(descriptor_, other.descriptor_);
  std::swap(coding_, other.coding_);
  return *this;
}

ByteStream::~ByteStream() { close(); }

void ByteStream::close() {
  if (coding_ != nullptr) coding_->end(*this);
  coding_.reset();
  if (descriptor_ >= 0) ::close(std::exchange(descriptor_, -1));
}

std::size_t ByteStream::read_plain(std::span<char> first, std::span<char> second, asio::error_code& error) {
  ssize_t count = 0;
  if (second.empty()) {
    count = ::syscall(SYS_recvfrom, descriptor_, first.data(), first.size(), 0, nullptr, nullptr);
  } else {
    iovec vectors[] = {{first.data(), first.size()}, {second.data(), second.size()}};
    msghdr message{};
    message.msg_iov = vectors;
    message.msg_iovlen = 2;
    count = ::recvmsg(descriptor_, &message, 0);
  }
  if (count >= 0) {
    error = kNoError;
    return static_cast<std::size_t>(count);
  }
  error = last_error();
  return 0;
}

std::size_t ByteStream::write_plain(std::span<const std::string_view> pieces, asio::error_code& error) {
  ssize_t count = 0;
  if (pieces.size() == 1) {
    count = ::syscall(SYS_sendto, descriptor_, pieces[0].data(), pieces[0].size(), MSG_NOSIGNAL, nullptr, 0);
  } else {
    std::array<iovec, kMostPieces> vectors;
    const std::size_t used = std::min(pieces.size(), kMostPieces);
    for (std::size_t i = 0; i < used; ++i)
      vectors[i] = {const_cast<char*>(pieces[i].data()), pieces[i].size()};
    msghdr message{};
    message.msg_iov = vectors.data();
    message.msg_iovlen = used;
    count = ::sendmsg(descriptor_, &message, MSG_NOSIGNAL);
  }
  if (count >= 0) {
    error = kNoError;
    return static_cast<std::size_t>(count);
  }
  error = last_error();
  return 0;
}

ByteStream::Glance ByteStream::glance() const {
  char first = 0;
  const bool has_bytes = ::recv(descriptor_, &first, 1, MSG_PEEK) == 1;
  pollfd end{.fd = descriptor_, .events = POLLRDHUP, .revents = 0};
  return {has_bytes ? std::optional(first) : std::nullopt, ::poll(&end, 1, 0) == 1};
}

bool ByteStream::write_all(std::string_view bytes, MonoTime deadline) {
  while (!bytes.empty()) {
    asio::error_code error;
    bytes.remove_prefix(write(std::span(&bytes, 1), error));
    if (error && (!would_block(error) || !wait_writable(deadline))) return false;
  }
  return true;
}

bool ByteStream::wait_readable(MonoTime deadline) const {
  return has_hidden_bytes() || wait_for(descriptor_, POLLIN, deadline);
}

bool ByteStream::wait_writable(MonoTime deadline) const { return wait_for(descriptor_, POLLOUT, deadline); }

bool ByteStream::watch_in(int set, int operation, epoll_event* event) const {
  return ::epoll_ctl(set, operation, descriptor_, event) == 0;
}

}  // namespace skein
