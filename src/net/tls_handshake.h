// The handshake of one connection on its socket, a step at a time and without waiting.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include <skein/net/tls.h>

namespace skein {

class Handshake {
 public:
  enum class Needs : std::uint8_t { kInput, kRoom, kNothing };

  Handshake(ByteStream stream, std::shared_ptr<const TlsContext> context, HandshakeTerms terms)
      : stream_(std::move(stream)), context_(std::move(context)), terms_(std::move(terms)) {}

  // As far as the socket lets it. After kNothing there is the outcome.
  [[nodiscard]] Needs step();
  // Ends it unfinished. A peer that may be plain and has said nothing is plain: it is waiting in a pool.
  void break_off(std::string_view why);
  [[nodiscard]] Shaken take_outcome() { return std::move(outcome_); }

  // From then on it holds OpenSSL's memory, and the costly part is done.
  [[nodiscard]] bool has_begun() const { return session_ != nullptr; }
  [[nodiscard]] bool is_caller() const { return !terms_.host.empty(); }
  [[nodiscard]] const ByteStream& stream() const { return stream_; }

 private:
  // Each returns false where the handshake has ended, or has to wait.
  [[nodiscard]] bool is_greeted();
  [[nodiscard]] bool receive();
  [[nodiscard]] bool send();
  void compute();
  void refuse_plain();
  [[nodiscard]] std::string explained(std::string_view why) const;
  void fail(std::string why);
  void succeed();

  ByteStream stream_;
  std::shared_ptr<const TlsContext> context_;
  HandshakeTerms terms_;
  std::unique_ptr<TlsSession> session_;
  std::string received_;
  std::string unsent_;
  std::size_t received_in_all_ = 0;
  bool is_computed_ = false;  // only `unsent_` is left to do
  bool has_ended_ = false;
  Shaken outcome_;
};

}  // namespace skein
