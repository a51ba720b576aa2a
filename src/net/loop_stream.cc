#include <skein/net/loop_stream.h>

#include <linux/sockios.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include <fmt/format.h>
#include <asio/error.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/post.hpp>

#include <skein/net/tls.h>

#include "loop_front.h"

namespace skein {

namespace {

int descriptor_of(LoopStream::Socket& socket) {
  asio::error_code ignored;
  return socket.release(ignored);
}

using ReadName = int (*)(int, sockaddr*, socklen_t*);

LoopStream::End read_end(int descriptor, ReadName read_name) {
  sockaddr_storage name;
  socklen_t size = sizeof name;
  if (read_name(descriptor, reinterpret_cast<sockaddr*>(&name), &size) != 0) return {};
  asio::ip::tcp::endpoint end;
  if (size > end.capacity()) return {};
  std::memcpy(end.data(), &name, size);
  end.resize(size);
  const asio::ip::address address = end.address();
  const bool is_mapped = address.is_v6() && address.to_v6().is_v4_mapped();
  return {is_mapped ? asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6()).to_string()
                    : address.to_string(),
          end.port()};
}

// So many bytes from the front have gone.
void drop_sent(std::vector<std::string_view>& pieces, std::size_t sent) {
  std::size_t whole = 0;
  while (whole < pieces.size() && sent >= pieces[whole].size()) sent -= pieces[whole++].size();
  pieces.erase(pieces.begin(), pieces.begin() + static_cast<std::ptrdiff_t>(whole));
  if (sent > 0) pieces.front().remove_prefix(sent);
}

}  // namespace

// The callbacks that wait for the socket, and the events that the loop has been asked to watch for them. No
// event is dropped from the watch while a callback runs, as its caller mostly waits again at once.
class LoopStream::Watch final : public LoopFront::Watched, public std::enable_shared_from_this<Watch> {
 public:
  Watch(const asio::any_io_executor& executor, int descriptor)
      : executor_(executor),
        front_(LoopFront::of(asio::query(executor, asio::execution::context))),
        descriptor_(descriptor) {}

  void when_readable(Done done) {
    readable_ = std::move(done);
    update();
  }
  void tell_readable_later() {
    asio::post(executor_, [self = shared_from_this()] {
      if (self->readable_) self->on_ready(EPOLLIN);
    });
  }
  void when_writable(Done done) {
    writable_ = std::move(done);
    update();
  }
  void close() {
    fail(asio::error::operation_aborted);
    set_watched(0);
  }

  void on_ready(std::uint32_t events) override {
    const auto self = shared_from_this();
    telling_ = true;
    if ((events & ~EPOLLOUT) != 0 && readable_) std::exchange(readable_, nullptr)({});
    // Reading may have closed it.
    if ((events & ~EPOLLIN) != 0 && writable_) std::exchange(writable_, nullptr)({});
    telling_ = false;
    update();
  }
  void abandon() override {
    const auto self = shared_from_this();
    watched_ = 0;
    // With them may go whoever owns the stream, and closes it.
    const Done readable = std::exchange(readable_, nullptr);
    const Done writable = std::exchange(writable_, nullptr);
  }

 private:
  void update() {
    const std::uint32_t wanted = (readable_ ? EPOLLIN : 0U) | (writable_ ? EPOLLOUT : 0U);
    if (telling_ || wanted == watched_) return;
    if (!set_watched(wanted)) fail({errno, asio::error::get_system_category()});
  }
  bool set_watched(std::uint32_t events) {
    if (events == watched_) return true;
    const bool done = front_.watch(*this, descriptor_, watched_, events);
    watched_ = done ? events : 0;
    return done;
  }
  void fail(const asio::error_code& error) {
    for (Done* done : {&readable_, &writable_}) {
      if (*done) asio::post(executor_, [done = std::exchange(*done, nullptr), error] { done(error); });
    }
  }

  asio::any_io_executor executor_;
  LoopFront& front_;
  int descriptor_;
  bool telling_ = false;
  std::uint32_t watched_ = 0;
  Done readable_;
  Done writable_;
};

LoopStream::LoopStream(Socket socket)
    : LoopStream(socket.get_executor(), ByteStream(descriptor_of(socket))) {}

LoopStream::LoopStream(const asio::any_io_executor& executor, ByteStream stream)
    : executor_(executor), stream_(std::move(stream)) {}

LoopStream& LoopStream::operator=(LoopStream&& other) noexcept {
  close();
  executor_ = other.executor_;
  stream_ = std::move(other.stream_);
  watch_ = std::move(other.watch_);
  return *this;
}

void LoopStream::close() {
  if (watch_ != nullptr) watch_->close();
  watch_.reset();
  stream_.close();
  unsent_.clear();
}

std::size_t LoopStream::read(std::span<char> into, asio::error_code& error) {
  const std::size_t got = stream_.read(into, error);
  if (got == 0 && !error) error = asio::error::eof;
  // With TLS 1.3 a caller hears only now that its certificate is refused.
  if (got == 0 && is_tls_error(error)) Tls::of(executor_).on_link_failed(remote().text(), error.message());
  return got;
}

LoopStream::Watch& LoopStream::watch() {
  if (watch_ == nullptr) watch_ = std::make_shared<Watch>(executor_, stream_.descriptor_);
  return *watch_;
}

void LoopStream::when_readable(Done done) {
  watch().when_readable(std::move(done));
  if (stream_.has_hidden_bytes()) watch_->tell_readable_later();
}

void LoopStream::when_writable(Done done) { watch().when_writable(std::move(done)); }

void LoopStream::send(std::vector<std::string_view> pieces, Done done) {
  if (send_now(std::move(pieces), done)) asio::post(executor_, [done = std::move(done)] { done({}); });
}

bool LoopStream::send_now(std::vector<std::string_view> pieces, Done done) {
  unsent_ = std::move(pieces);
  return send_rest(std::move(done));
}

std::size_t LoopStream::unacknowledged() const {
  int in_kernel = 0;
  if (::ioctl(stream_.descriptor_, SIOCOUTQ, &in_kernel) != 0) in_kernel = 0;
  auto bytes = static_cast<std::size_t>(in_kernel);
  for (const std::string_view piece : unsent_) bytes += piece.size();
  return bytes;
}

bool LoopStream::send_rest(Done done) {
  asio::error_code error;
  while (!unsent_.empty()) {
    drop_sent(unsent_, stream_.write(unsent_, error));
    if (error == asio::error::interrupted) continue;
    if (error) break;
  }
  if (!error) return true;
  if (would_block(error)) {
    when_writable([this, done = std::move(done)](const asio::error_code& failed) {
      if (failed || send_rest(done)) done(failed);
    });
  } else {
    asio::post(executor_, [done = std::move(done), error] { done(error); });
  }
  return false;
}

std::string LoopStream::End::text() const { return ip.empty() ? ip : fmt::format("{}:{}", ip, port); }
LoopStream::End LoopStream::remote() const { return read_end(stream_.descriptor_, ::getpeername); }
LoopStream::End LoopStream::local() const { return read_end(stream_.descriptor_, ::getsockname); }

}  // namespace skein
