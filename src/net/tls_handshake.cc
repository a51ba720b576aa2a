#include "tls_handshake.h"

#include <array>

#include "tls_coding.h"

namespace skein {

namespace {

// Limits the bytes that a peer may send during a handshake. A typical certificate chain has about 5 KiB.
constexpr std::size_t kLongestHandshake = 64 * 1024;

}  // namespace

Handshake::Needs Handshake::step() {
  const bool has_input = is_computed_ || (is_outgoing() && !has_begun()) || (has_hello() && receive());
  if (has_input && !is_computed_) compute();
  if (!has_ended_ && send() && is_computed_) succeed();
  if (has_ended_) return Needs::kNothing;
  return unsent_.empty() ? Needs::kInput : Needs::kOutput;
}

bool Handshake::has_hello() {
  if (has_begun()) return true;
  const ByteStream::Glance glance = stream_.glance();
  if (glance.first && *glance.first != kHelloByte) {
    options_.may_be_plain ? succeed() : refuse_plain();
    return false;
  }
  // Skip the handshake if the client has already disconnected. Under overload many clients give up while they
  // are queued, and computing their handshakes would prolong the overload.
  if (glance.has_ended) fail({});
  return glance.first && !has_ended_;
}

void Handshake::refuse_plain() {
  constexpr std::array<char, 7> kWrongProtocol{kAlertByte, 3, 3, 0, 2, 2, 70};
  // Read the input first: closing with unread bytes sends a TCP reset, and the peer might never see the
  // alert.
  if (options_.alerts_plain && receive()) unsent_.assign(kWrongProtocol.begin(), kWrongProtocol.end());
  fail("received plaintext on a port that accepts only TLS");
}

bool Handshake::receive() {
  std::array<char, kLongestRecord> buffer;
  asio::error_code error;
  const std::size_t came = stream_.read(buffer, error);
  if (came == 0 && !would_block(error))
    fail(explained(error ? error.message() : "the other end has closed the connection"));
  received_.append(buffer.data(), came);
  received_in_all_ += came;
  return came != 0;
}

void Handshake::compute() {
  if (!has_begun())
    session_ = is_outgoing() ? TlsSession::connect(*context_, options_.host)
                             : TlsSession::accept(*context_, options_.proof);
  if (!has_begun()) return fail("OpenSSL could not create a session");
  std::string_view rest = received_;
  const Result<bool> done = session_->handshake(rest, unsent_);
  if (!done) return fail(done.error().message());
  std::string(rest).swap(received_);
  is_computed_ = *done;
  if (!is_computed_ && received_in_all_ > kLongestHandshake) fail("the handshake is longer than 64 KiB");
}

bool Handshake::send() {
  if (unsent_.empty()) return true;
  const std::string_view all = unsent_;
  asio::error_code error;
  unsent_.erase(0, stream_.write({&all, 1}, error));
  if (error && !would_block(error)) {
    unsent_.clear();
    fail(error.message());
  }
  return unsent_.empty() && !has_ended_;
}

std::string Handshake::explained(std::string_view why) const {
  const bool is_unanswered = !why.empty() && is_outgoing() && has_begun() && received_in_all_ == 0;
  return std::string(why) +
         (is_unanswered ? "; the peer did not answer the ClientHello, so check that its port uses TLS" : "");
}

void Handshake::abort(std::string_view why) {
  const bool is_plain = !has_begun() && options_.may_be_plain && stream_.glance().first != kHelloByte;
  is_plain ? succeed() : fail(explained(why));
}

void Handshake::fail(std::string why) {
  if (std::exchange(has_ended_, true)) return;
  const std::string_view alert = unsent_;
  asio::error_code ignored;
  if (!alert.empty()) stream_.write({&alert, 1}, ignored);
  stream_.close();
  outcome_.why = std::move(why);
}

void Handshake::succeed() {
  has_ended_ = true;
  if (has_begun()) outcome_.peer_names = session_->peer_names(options_.name_field);
  if (has_begun()) stream_.code_with(std::make_unique<TlsCoding>(std::move(session_), received_));
  outcome_.stream = std::move(stream_);
}

}  // namespace skein
