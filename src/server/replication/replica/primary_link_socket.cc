#include <skein/server/replication/primary_link_socket.h>

#include <utility>

#include <asio/error.hpp>
#include <asio/post.hpp>

#include <skein/net/socket_options.h>

namespace skein {

void PrimarySocket::connect(const std::string& host, std::uint16_t port, const DialWay& way,
                            seconds keepalive) {
  dialer_ = std::make_shared<Dialer>(stream_.executor(), way);
  dialer_->start(host, port,
                 [self = shared_from_this(), keepalive](DialEnd end, LoopStream stream,
                                                        const std::string& why) {
                   self->dialer_.reset();
                   end == DialEnd::kConnected ? self->up(std::move(stream), keepalive) : self->down(why);
                 });
}

void PrimarySocket::up(LoopStream stream, seconds keepalive) {
  stream_ = std::move(stream);
  stream_.options().set_keep_alive(keepalive);
  owner_->on_socket_up();
}

void PrimarySocket::down(const std::string& why) {
  if (owner_ == nullptr) return;
  Owner& owner = *owner_;
  drop();
  owner.on_socket_down(why);
}

void PrimarySocket::drop() {
  owner_ = nullptr;
  if (dialer_ != nullptr) dialer_->cancel();
  dialer_.reset();
  stream_.close();
}

void PrimarySocket::read(std::span<char> into) {
  room_ = into;
  if (std::exchange(has_more_, false)) {
    asio::post(stream_.executor(), [self = shared_from_this()] {
      if (self->owner_ != nullptr) self->read_now();
    });
    return;
  }
  stream_.when_readable([self = shared_from_this()](const asio::error_code& error) {
    if (self->owner_ == nullptr) return;
    error ? self->down(error.message()) : self->read_now();
  });
}

void PrimarySocket::read_now() {
  asio::error_code error;
  const std::size_t bytes = stream_.read(room_, error);
  if (would_block(error)) return read(room_);
  if (error) return down(error == asio::error::eof ? "connection lost" : error.message());
  has_more_ = bytes == room_.size();
  owner_->on_socket_read(bytes);
}

void PrimarySocket::send(std::string_view bytes) {
  if (owner_ == nullptr) return;
  waiting_ += bytes;
  if (sending_.empty()) write();
}

void PrimarySocket::write() {
  sending_ = std::exchange(waiting_, {});
  stream_.send({sending_}, [self = shared_from_this()](const asio::error_code& error) {
    if (self->owner_ == nullptr) return;
    self->sending_.clear();
    if (error) {
      self->down(error.message());
    } else if (!self->waiting_.empty()) {
      self->write();
    }
  });
}

}  // namespace skein
