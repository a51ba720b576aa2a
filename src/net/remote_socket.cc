#include "remote_socket.h"

#include <algorithm>
#include <utility>

#include <asio/error.hpp>

#include "worker_link.h"

namespace skein {

namespace {
// A pseudo-event: the I/O thread has handed the socket back, and the connection can use it directly again.
// EPOLLPRI is free for this purpose, because client sockets are never watched for that event.
constexpr std::uint32_t kSocketReturned = EPOLLPRI;
}  // namespace

std::size_t RemoteSocket::read(ByteStream& /*stream*/, std::span<char> into, asio::error_code& error) {
  std::size_t count = 0;
  if (inbox_.empty()) {
    count = arriving_.copy(into.data(), into.size());
    arriving_.remove_prefix(count);
  } else {
    count = inbox_.copy(into.data(), into.size(), inbox_start_);
    inbox_start_ += count;
    if (inbox_start_ == inbox_.size()) {
      std::string().swap(inbox_);
      inbox_start_ = 0;
    }
  }
  if (count == 0 && !has_ended_)
    error = has_failed_ ? asio::error::connection_reset : asio::error::would_block;
  unacknowledged_input_ += count;
  if (unacknowledged_input_ >= link_.channel().input_window / IoChannel::kAcknowledgementsPerWindow)
    link_.post(number_, ToWorker::kCredit,
               static_cast<std::uint32_t>(std::exchange(unacknowledged_input_, 0)));
  return count;
}

// Returns whether more output may be passed to the I/O thread. While that thread has unsent bytes for this
// socket, further output stays in the client's output buffer, where client-output-buffer-limit applies.
bool RemoteSocket::may_write() const {
  if (is_recalled_) return false;
  return ignores_window_ || (unconfirmed_output_ < link_.channel().output_window && backlog_ == 0 &&
                             !awaits_confirmation_ && !awaits_room_);
}

std::size_t RemoteSocket::write(ByteStream& /*stream*/, std::span<const std::string_view> pieces,
                                asio::error_code& error) {
  std::size_t offered = 0;
  for (const std::string_view piece : pieces) offered += piece.size();
  // If the socket has failed, discard the output without an error. read() reports the failure later, so that
  // the requests that have already arrived are still executed.
  if (has_failed_) return offered;
  std::size_t written = 0;
  std::string_view current;
  while (written < offered && may_write()) {
    const std::size_t size = std::min(offered - written, link_.channel().to_worker.max_message());
    char* const bytes = link_.add_output(number_, size);
    if (bytes == nullptr) {
      awaits_room_ = true;
      break;
    }
    for (std::size_t filled = 0; filled < size;) {
      if (current.empty()) {
        current = pieces.front();
        pieces = pieces.subspan(1);
      }
      const std::size_t copied = current.copy(bytes + filled, size - filled);
      current.remove_prefix(copied);
      filled += copied;
    }
    written += size;
    unconfirmed_output_ += size;
  }
  if (written < offered) error = asio::error::would_block;
  return written;
}

void RemoteSocket::end(ByteStream& stream) {
  stream.forget_descriptor();
  link_.close(number_);
}

void RemoteSocket::on_data(std::string_view bytes) {
  arriving_ = bytes;
  if (inbox_.empty() && connection_.reading_) connection_.net_->collect_input(connection_);
  if (arriving_.empty()) return;
  inbox_.erase(0, std::exchange(inbox_start_, 0));
  inbox_.append(std::exchange(arriving_, {}));
  connection_.count_coding();
  check_events();
}

void RemoteSocket::on_message(const MessageRing<ToMain>::Message& message) {
  switch (message.kind) {
    case ToMain::kData: return on_data(message.bytes);
    case ToMain::kSent: {
      const auto report = payload_of<SentReport>(message.bytes);
      unconfirmed_output_ -= report.sent;
      backlog_ = report.backlog;
      awaits_confirmation_ = awaits_confirmation_ && unconfirmed_output_ != 0;
      break;
    }
    case ToMain::kHangUp: has_hung_up_ = true; break;
    case ToMain::kEnd: has_hung_up_ = has_ended_ = true; break;
    case ToMain::kFailed: has_failed_ = true; break;
    case ToMain::kReturned: returned_.reset(payload_of<ByteStream*>(message.bytes)); break;
    case ToMain::kClosed: break;
  }
  connection_.count_coding();
  check_events();
}

void RemoteSocket::on_room() {
  awaits_room_ = false;
  deliver_events();
}

std::uint32_t RemoteSocket::pending_events() const {
  const std::uint32_t ready = (has_hidden_bytes() ? EPOLLIN : 0U) | (has_hung_up_ ? EPOLLRDHUP : 0U) |
                              (connection_.writing_ && may_write() ? EPOLLOUT : 0U);
  return (ready & connection_.wanted_events()) | (has_failed_ ? EPOLLERR : 0U) |
         (returned_ != nullptr && inbox_.empty() ? kSocketReturned : 0U);
}

void RemoteSocket::check_events() {
  if (is_scheduled_ || pending_events() == 0) return;
  is_scheduled_ = true;
  link_.schedule(number_);
}

void RemoteSocket::deliver_events() {
  is_scheduled_ = false;
  const std::uint32_t events = pending_events();
  if ((events & kSocketReturned) != 0) return connection_.restore_stream(std::move(*returned_));
  if (events != 0) connection_.net_->collect(connection_, events);
}

bool RemoteSocket::confirm_sent() {
  if (unconfirmed_output_ == 0 || has_failed_) return true;
  if (!std::exchange(awaits_confirmation_, true)) link_.post(number_, ToWorker::kConfirm);
  return false;
}

void RemoteSocket::recall() {
  if (!std::exchange(is_recalled_, true)) link_.post(number_, ToWorker::kRecall);
}

void RemoteSocket::allow_last_write() {
  ignores_window_ = backlog_ == 0;
  if (ignores_window_) connection_.writing_ = false;
}

}  // namespace skein
