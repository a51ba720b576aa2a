// The TLS of one event loop: the certificates that new connections get, and their handshakes.
//
// A handshake costs as much as a thousand requests, and anybody may ask for one. So handshakes run on threads
// of their own, which begin when they are first needed; the loop gets a stream back that is ready for use.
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

struct HandshakeTerms {
  std::string host;  // that this node has called; empty where the peer has called
  // Of a peer that has called.
  ClientProof proof = ClientProof::kRequired;
  bool may_be_plain = false;  // its first byte tells
  bool alerts_plain = false;  // where it may not be, it is told so by an alert
  // So many handshakes of its lane may be unfinished; of more the oldest is ended.
  std::size_t most_waiting = 1024;
};

struct Shaken {
  ByteStream stream;  // closed where it has failed
  std::string why;    // it has failed; empty where the peer has left without a hello, as a health check does
};

class HandshakeThread;

class Tls final : public asio::execution_context::service {
 public:
  // Each has its thread, so that a crowd at one port keeps nobody else waiting.
  enum class Lane : std::uint8_t { kClients, kBus, kCalls };
  using Done = std::function<void(Shaken)>;

  // One for each loop, which makes it when it is first asked for and ends it with itself.
  [[nodiscard]] static Tls& of(const asio::any_io_executor& executor);
  static asio::execution_context::id id;
  explicit Tls(asio::execution_context& loop);
  ~Tls() override;

  // Null: there is no TLS. Connections that stand, or are being made, keep what they began with.
  void use(std::shared_ptr<const TlsContext> context) { context_ = std::move(context); }
  [[nodiscard]] const std::shared_ptr<const TlsContext>& context() const { return context_; }

  // `done` is told from the loop within ten seconds, unless the loop ends.
  // Returns a number for `cancel`, which ends the handshake soon, as one whose peer has left.
  std::uint64_t shake_hands(Lane lane, ByteStream stream, HandshakeTerms terms, Done done);
  void cancel(Lane lane, std::uint64_t number);
  // With a server that was called, on this thread: blocks until the deadline at most.
  [[nodiscard]] Shaken shake_hands_now(ByteStream stream, const std::string& host, MonoTime deadline) const;

  // Is told why a call to another server, or a link with one, has failed for a reason of TLS.
  std::function<void(std::string_view peer, std::string_view why)> on_link_failed = [](auto, auto) {};

  struct Figures {
    std::uint64_t waiting = 0;
    std::uint64_t made = 0;
    std::uint64_t failed = 0;
    std::uint64_t memory = 0;  // of those that wait, estimated
  };
  [[nodiscard]] Figures figures() const;
  void reset_statistics();

 private:
  void shutdown() override;

  asio::any_io_executor executor_;
  std::shared_ptr<const TlsContext> context_;
  std::array<std::unique_ptr<HandshakeThread>, 3> lanes_;
};

}  // namespace skein
