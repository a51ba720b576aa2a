// Runs the TLS handshake of one connection in non-blocking steps.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include <skein/net/tls.h>

namespace skein {

class Handshake {
 public:
  enum class Needs : std::uint8_t { kInput, kOutput, kNothing };

  Handshake(ByteStream stream, std::shared_ptr<const TlsContext> context, HandshakeOptions options)
      : stream_(std::move(stream)), context_(std::move(context)), options_(std::move(options)) {}

  // Advances the handshake until the socket would block. Once it returns kNothing, take_outcome() has the
  // result.
  [[nodiscard]] Needs step();
  // Stops an unfinished handshake. If plaintext is allowed and the peer has sent nothing, the connection is
  // accepted as plaintext, because it is probably idle in a connection pool.
  void abort(std::string_view why);
  [[nodiscard]] HandshakeResult take_outcome() { return std::move(outcome_); }

  // Returns true once the OpenSSL session is allocated and the expensive first step has run.
  [[nodiscard]] bool has_begun() const { return session_ != nullptr; }
  [[nodiscard]] bool is_outgoing() const { return !options_.host.empty(); }
  [[nodiscard]] const ByteStream& stream() const { return stream_; }

 private:
  // These three return false if the handshake has ended or must wait for the socket.
  [[nodiscard]] bool has_hello();
  [[nodiscard]] bool receive();
  [[nodiscard]] bool send();
  void compute();
  void refuse_plain();
  [[nodiscard]] std::string explained(std::string_view why) const;
  void fail(std::string why);
  void succeed();

  ByteStream stream_;
  std::shared_ptr<const TlsContext> context_;
  HandshakeOptions options_;
  std::unique_ptr<TlsSession> session_;
  std::string received_;
  std::string unsent_;
  std::size_t received_in_all_ = 0;
  bool is_computed_ = false;  // True once OpenSSL has finished and only `unsent_` remains to be sent.
  bool has_ended_ = false;
  HandshakeResult outcome_;
};

}  // namespace skein
