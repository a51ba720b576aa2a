// The TLS state of one event loop: the certificates for new connections, and their handshakes.
//
// A handshake costs as much CPU as a thousand requests, and unauthenticated peers can trigger one. Handshakes
// therefore run on background threads, which start on first use and hand a ready stream back to the loop.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <asio/any_io_executor.hpp>
#include <asio/execution_context.hpp>

#include <skein/base/time.h>
#include <skein/net/stream.h>
#include <skein/tls/session.h>

namespace skein {

struct HandshakeOptions {
  std::string host;  // The server name of an outgoing connection. It is empty for an incoming one.
  // Whether the peer of an incoming connection must present a client certificate.
  ClientAuth proof = ClientAuth::kRequired;
  // Also accepts plaintext connections, which are detected by their first byte.
  bool may_be_plain = false;
  bool alerts_plain = false;  // Sends a TLS alert to a plaintext peer before rejecting it.
  // The limit on unfinished handshakes for this kind of connection (Tls::Lane). At the limit, the oldest
  // handshake is dropped.
  std::size_t most_waiting = 1024;
  // The field of the peer's certificate from which HandshakeResult::peer_names is read.
  CertificateField name_field = CertificateField::kNone;
};

struct HandshakeResult {
  ByteStream stream;  // The stream is closed if the handshake failed.
  // The reason for a failure. It is empty if the peer disconnected without sending a ClientHello, as TCP
  // health checks do.
  std::string why;
  std::vector<std::string> peer_names{};
};

class HandshakeThread;

class Tls final : public asio::execution_context::service {
 public:
  // Each kind of connection has its own handshake thread, so that a flood on one port does not delay the
  // others.
  enum class Lane : std::uint8_t { kClients, kBus, kOutgoing };
  using Done = std::function<void(HandshakeResult)>;

  // Returns the loop's instance, which is created on first use and destroyed with the loop.
  [[nodiscard]] static Tls& of(const asio::any_io_executor& executor);
  static asio::execution_context::id id;
  explicit Tls(asio::execution_context& loop);
  ~Tls() override;

  // Sets the certificates for new connections; null disables TLS. Established connections and running
  // handshakes keep their old certificates.
  void use(std::shared_ptr<const TlsContext> context) { context_ = std::move(context); }
  [[nodiscard]] const std::shared_ptr<const TlsContext>& context() const { return context_; }

  // Starts a handshake and calls `done` from the event loop within ten seconds, unless the loop stops.
  // Returns an ID for cancel(), which makes the handshake fail soon, as if the peer had disconnected.
  std::uint64_t shake_hands(Lane lane, ByteStream stream, HandshakeOptions options, Done done);
  void cancel(Lane lane, std::uint64_t number);
  // Runs the handshake of an outgoing connection on the calling thread, blocking until `deadline` at most.
  [[nodiscard]] HandshakeResult handshake_blocking(ByteStream stream, const std::string& host,
                                                   MonoTime deadline) const;

  // This callback receives the reason when a connection to another server fails with a TLS error.
  std::function<void(std::string_view peer, std::string_view why)> on_link_failed = [](auto, auto) {};

  struct Stats {
    std::uint64_t waiting = 0;
    std::uint64_t made = 0;
    std::uint64_t failed = 0;
    std::uint64_t memory = 0;  // The estimated number of bytes held by unfinished handshakes.
  };
  [[nodiscard]] Stats stats() const;
  void reset_statistics();

 private:
  void shutdown() override;

  asio::any_io_executor executor_;
  std::shared_ptr<const TlsContext> context_;
  std::array<std::unique_ptr<HandshakeThread>, 3> lanes_;
};

}  // namespace skein
