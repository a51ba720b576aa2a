#include <skein/net/resp_client.h>

#include <algorithm>
#include <utility>

#include <asio/error.hpp>
#include <asio/post.hpp>

#include <skein/resp/login.h>
#include <skein/resp/request_text.h>

namespace skein {

namespace {

RespClient::Failure dial_failure(DialEnd end) {
  if (end == DialEnd::kNameUnknown) return RespClient::Failure::kResolve;
  if (end == DialEnd::kNoHandshake) return RespClient::Failure::kHandshake;
  return end == DialEnd::kTooLate ? RespClient::Failure::kConnectTimeout : RespClient::Failure::kConnect;
}

// Returns the error message for a failure. System error texts are returned unchanged, so that a replica's log
// lines match those of Redis.
std::string describe_client_failure(RespClient::Failure failure, const std::string& cause) {
  using Failure = RespClient::Failure;
  switch (failure) {
    case Failure::kResolve: return "cannot resolve the host name" + (cause.empty() ? "" : ": " + cause);
    case Failure::kConnectTimeout: return "timed out while connecting";
    case Failure::kWrite: return cause.empty() ? "timed out while sending" : cause;
    case Failure::kRead: return cause.empty() ? "timed out waiting for a reply" : cause;
    case Failure::kProtocol: return "protocol error: " + cause;
    case Failure::kLogin: return std::string(kAuthFailed).append(errors::shown(cause, kMaxPeerError));
    default: return cause;
  }
}

std::string cause_of(const asio::error_code& error) {
  if (!error || would_block(error)) return {};
  return error == asio::error::eof ? "connection lost" : error.message();
}

bool refuses_login(const Reply& reply) {
  return reply.kind == Reply::Kind::kError && !says_no_password_needed(reply.text);
}

}  // namespace

void RespClient::log_in(const std::string& user, const std::string& password) {
  awaits_login_ = !password.empty();
  if (awaits_login_) request_text::append(queued_, auth_command(user, password));
}

void RespClient::connect(const std::string& host, std::uint16_t port, const DialWay& way) {
  count_down();
  dialer_ = std::make_shared<Dialer>(stream_.executor(), way);
  dialer_->start(host, port, [self = shared_from_this()](DialEnd end, LoopStream stream, const auto& why) {
    self->dialer_.reset();
    if (end != DialEnd::kConnected) return self->fail(dial_failure(end), why);
    self->stream_ = std::move(stream);
    self->flush();
    if (self->owner_ != nullptr) self->owner_->on_socket_up();
    if (self->reader_) self->await_readable();
  });
}

void RespClient::count_down(int ticks) {
  if (timeout_ == milliseconds{0} || owner_ == nullptr) return;
  if (ticks == 0 && !stream_.is_open()) return fail(Failure::kConnectTimeout, {});
  if (ticks == 0) return fail(unsent() != 0 ? Failure::kWrite : Failure::kRead, {});
  timer_ = std::make_shared<asio::steady_timer>(stream_.executor(), nanoseconds(timeout_) / kTimeoutTicks);
  // Destroying a timer does not stop a handler that is already queued, so the handler checks that its timer
  // still exists.
  timer_->async_wait([self = shared_from_this(), timer = std::weak_ptr(timer_), ticks](const auto&) {
    if (!timer.expired()) self->count_down(ticks - 1);
  });
}

void RespClient::close() {
  timer_.reset();
  owner_ = nullptr;
  borrowed_ = {};
  stream_.close();
  if (dialer_ != nullptr) std::exchange(dialer_, nullptr)->cancel();
}

bool RespClient::set_failure(Failure failure, const std::string& cause) {
  failure_ = failure;
  why_ = describe_client_failure(failure, cause);
  return false;
}

void RespClient::fail(Failure failure, const std::string& cause) {
  Owner* const owner = owner_;
  if (owner == nullptr) return;
  set_failure(failure, cause);
  close();
  owner->on_socket_down(why_);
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

void RespClient::send_command(const std::vector<std::string>& arguments) {
  if (owner_ == nullptr) return;
  if (awaited_replies_++ == 0) count_down();
  request_text::append(queued_, arguments);
  flush();
}

void RespClient::send_quietly(std::string_view bytes) {
  queued_ += bytes;
  flush(true);
}

void RespClient::flush(bool is_quiet) {
  if (!stream_.is_open() || !sending_.empty() || queued_.empty()) return;
  sending_ = std::exchange(queued_, {});
  auto on_sent = [self = shared_from_this()](const asio::error_code& error) {
    self->sending_.clear();
    if (error) return self->fail(Failure::kWrite, error.message());
    self->flush();
    if (self->owner_ != nullptr) self->owner_->on_socket_written();
  };
  if (!is_quiet) return stream_.send({sending_}, std::move(on_sent));
  if (stream_.send_now({sending_}, std::move(on_sent))) sending_.clear();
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
  if (error) return fail(Failure::kRead, cause_of(error));
  filled_buffer_ = bytes.size() == into_.size();
  if (reader_) {
    const auto parsed = reader_->read(bytes, [this](const Reply& reply) { deliver(reply); });
    if (!parsed) return fail(Failure::kProtocol, parsed.error().message());
  } else {
    owner_->on_socket_read(bytes);
  }
  if (into_.empty()) await_readable();
}

void RespClient::deliver(const Reply& reply) {
  // The callback for one reply may close the client, in which case the remaining replies are dropped.
  if (owner_ == nullptr) return;
  if (awaits_login_ && refuses_login(reply)) return fail(Failure::kLogin, reply.text);
  if (std::exchange(awaits_login_, false)) return;
  if (awaited_replies_ > 0) --awaited_replies_;
  awaited_replies_ > 0 ? count_down() : timer_.reset();
  owner_->on_socket_reply(reply);
}

bool RespClient::connect_blocking(const std::string& host, std::uint16_t port, const DialWay& way,
                                  MonoTime deadline) {
  DialledNow dialled = dial_now(stream_.executor(), host, port, way, deadline);
  stream_ = LoopStream(stream_.executor(), std::move(dialled.stream));
  return stream_.is_open() || set_failure(dial_failure(dialled.end), dialled.why);
}

bool RespClient::send_blocking(std::string_view head, std::string_view body, MonoTime deadline) {
  borrowed_ = {head, body};
  asio::error_code error = write_borrowed();
  while (!error && borrowed_size() != 0 && stream_.stream().wait_writable(deadline)) error = write_borrowed();
  return (!error && borrowed_size() == 0) || set_failure(Failure::kWrite, cause_of(error));
}

std::string_view RespClient::read_blocking(std::span<char> into, MonoTime deadline) {
  asio::error_code error;
  do {
    const std::size_t size = stream_.read(into, error);
    if (!error) return {into.data(), size};
  } while (would_block(error) && stream_.stream().wait_readable(deadline));
  set_failure(Failure::kRead, cause_of(error));
  return {};
}

bool RespClient::receive_blocking(std::vector<Reply>& replies, std::size_t count, std::span<char> buffer,
                                  MonoTime deadline) {
  while (reader_ && replies.size() < count) {
    const std::string_view input = read_blocking(buffer, deadline);
    if (input.empty()) return false;
    const auto parsed = reader_->read(input, [&](const Reply& reply) { replies.push_back(reply); });
    if (!parsed) return set_failure(Failure::kProtocol, parsed.error().message());
  }
  return replies.size() >= count;
}

bool RespClient::log_in_blocking(const std::string& user, const std::string& password, MonoTime deadline) {
  log_in(user, password);
  if (!std::exchange(awaits_login_, false)) return true;
  std::array<char, kReadSize> buffer;
  std::vector<Reply> replies;
  return send_blocking(std::exchange(queued_, {}), {}, deadline) &&
         receive_blocking(replies, 1, buffer, deadline) &&
         (!refuses_login(replies[0]) || set_failure(Failure::kLogin, replies[0].text));
}

}  // namespace skein
