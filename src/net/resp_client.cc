#include <skein/net/resp_client.h>

#include <algorithm>
#include <utility>

#include <asio/error.hpp>
#include <asio/post.hpp>

namespace skein {

namespace {

RespClient::Failure dial_failure(DialEnd end) {
  if (end == DialEnd::kNameUnknown) return RespClient::Failure::kResolve;
  if (end == DialEnd::kNoHandshake) return RespClient::Failure::kHandshake;
  return end == DialEnd::kTooLate ? RespClient::Failure::kConnectTimeout : RespClient::Failure::kConnect;
}

}  // namespace

void RespClient::connect(const std::string& host, std::uint16_t port, const DialWay& way) {
  dialer_ = std::make_shared<Dialer>(stream_.executor(), way);
  dialer_->start(host, port, [self = shared_from_this()](DialEnd end, LoopStream stream, const auto& why) {
    self->dialer_.reset();
    if (end != DialEnd::kConnected) return self->fail(dial_failure(end), why);
    self->stream_ = std::move(stream);
    self->flush();
    if (self->owner_ != nullptr) self->owner_->on_socket_up();
  });
}

void RespClient::close() {
  owner_ = nullptr;
  borrowed_ = {};
  stream_.close();
  if (dialer_ != nullptr) std::exchange(dialer_, nullptr)->cancel();
}

void RespClient::fail(Failure failure, const std::string& why) {
  Owner* const owner = owner_;
  if (owner == nullptr) return;
  failure_ = failure;
  close();
  owner->on_socket_down(why);
}

void RespClient::fail_later(Failure failure, std::string why) {
  asio::post(stream_.executor(),
             [self = shared_from_this(), failure, why = std::move(why)] { self->fail(failure, why); });
}

void RespClient::send(std::string_view bytes) {
  if (owner_ == nullptr) return;
  queued_ += bytes;
  flush();
}

void RespClient::flush() {
  if (!stream_.is_open() || !sending_.empty() || queued_.empty()) return;
  sending_ = std::exchange(queued_, {});
  stream_.send({sending_}, [self = shared_from_this()](const asio::error_code& error) {
    self->sending_.clear();
    if (error) return self->fail(Failure::kWrite, error.message());
    self->flush();
    if (self->owner_ != nullptr) self->owner_->on_socket_written();
  });
}

void RespClient::exchange(std::string_view head, std::string_view body) {
  borrowed_ = {head, body};
  if (const auto error = write_borrowed()) return fail_later(Failure::kWrite, error.message());
  await_writable();
  await_readable();
}

asio::error_code RespClient::write_borrowed() {
  asio::error_code error;
  while (borrowed_size() != 0 && !error) {
    const std::size_t sent = stream_.write(borrowed_, error);
    const std::size_t of_head = std::min(sent, borrowed_[0].size());
    borrowed_[0].remove_prefix(of_head);
    borrowed_[1].remove_prefix(sent - of_head);
  }
  return would_block(error) ? kNoError : error;
}

void RespClient::await_writable() {
  if (owner_ == nullptr || borrowed_size() == 0) return;
  stream_.when_writable([self = shared_from_this()](asio::error_code error) {
    if (self->owner_ == nullptr) return;
    if (!error) error = self->write_borrowed();
    if (error) return self->fail(Failure::kWrite, error.message());
    self->owner_->on_socket_written();
    self->await_writable();
  });
}

void RespClient::read(std::span<char> into) {
  into_ = into;
  if (!std::exchange(filled_buffer_, false)) return await_readable();
  asio::post(stream_.executor(), [self = shared_from_this()] { self->receive(); });
}

void RespClient::read_replies(std::size_t max_bytes, std::size_t max_elements) {
  reader_.emplace(max_bytes, max_elements);
  into_ = {};
  await_readable();
}

void RespClient::await_readable() {
  if (owner_ == nullptr || std::exchange(awaits_input_, true)) return;
  stream_.when_readable([self = shared_from_this()](const asio::error_code& error) {
    self->awaits_input_ = false;
    error ? self->fail(Failure::kRead, error.message()) : self->receive();
  });
}

void RespClient::receive() {
  if (owner_ == nullptr) return;
  std::array<char, kReadSize> scratch;
  const std::span<char> buffer = into_.empty() ? std::span<char>(scratch) : into_;
  asio::error_code error;
  const std::string_view bytes(buffer.data(), stream_.read(buffer, error));
  if (would_block(error)) return await_readable();
  if (error) return fail(Failure::kRead, error == asio::error::eof ? "connection lost" : error.message());
  filled_buffer_ = bytes.size() == into_.size();
  if (reader_) {
    // The callback for one reply may close the client, in which case the remaining replies are dropped.
    const auto parsed = reader_->read(bytes, [this](const Reply& reply) {
      if (owner_ != nullptr) owner_->on_socket_reply(reply);
    });
    if (!parsed) return fail(Failure::kRead, parsed.error().message());
  } else {
    owner_->on_socket_read(bytes);
  }
  if (into_.empty()) await_readable();
}

bool RespClient::connect_blocking(const std::string& host, std::uint16_t port, const DialWay& way,
                                  MonoTime deadline) {
  DialledNow dialled = dial_now(stream_.executor(), host, port, way, deadline);
  if (dialled.end != DialEnd::kConnected) failure_ = dial_failure(dialled.end);
  stream_ = LoopStream(stream_.executor(), std::move(dialled.stream));
  return stream_.is_open();
}

bool RespClient::send_blocking(std::string_view head, std::string_view body, MonoTime deadline) {
  borrowed_ = {head, body};
  while (!write_borrowed()) {
    if (borrowed_size() == 0) return true;
    if (!stream_.stream().wait_writable(deadline)) break;
  }
  failure_ = Failure::kWrite;
  return false;
}

std::string_view RespClient::read_blocking(std::span<char> into, MonoTime deadline) {
  asio::error_code error;
  do {
    const std::size_t size = stream_.read(into, error);
    if (!error) return {into.data(), size};
  } while (would_block(error) && stream_.stream().wait_readable(deadline));
  failure_ = Failure::kRead;
  return {};
}

}  // namespace skein
