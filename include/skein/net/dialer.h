// Connects to another server: a name is looked up first, and of several addresses each is tried in turn.
// One that does not answer at all costs a moment, not the time there is: the others are tried, and then it
// again.
//
// Says how it ended once, from the event loop, unless it is cancelled. Who cannot wait for the loop has
// `dial_now`.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <asio/any_io_executor.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/steady_timer.hpp>

#include <skein/net/loop_stream.h>
#include <skein/net/name_lookup.h>

namespace skein {

struct HandshakeResult;

struct DialWay {
  // The addresses to call from; empty: the system's choice. The second one within this machine.
  std::string source;
  std::string loopback_source = {};
  bool uses_tls = false;      // with the loop's certificates (tls.h)
  std::string tls_name = {};  // for SNI and certificate checks; empty: the host that is dialled
};

enum class DialEnd : std::uint8_t {
  kConnected,
  kNameUnknown,  // no lookup has found it
  kNoConnection,
  kNoHandshake,
  kTooLate  // of dial_now alone: the time is over
};

class Dialer : public std::enable_shared_from_this<Dialer> {
 public:
  // `why` is the last error's text unless it has connected; then the stream is open.
  using Done = std::function<void(DialEnd end, LoopStream stream, const std::string& why)>;

  Dialer(asio::any_io_executor executor, DialWay way);
  void start(const std::string& host, std::uint16_t port, Done done);
  // The same for where a name has led to.
  void start(std::vector<asio::ip::tcp::endpoint> places, Done done);
  void cancel();
  [[nodiscard]] bool is_in_handshake() const { return handshake_ != 0; }

 private:
  void try_next();
  // False when the socket cannot even begin.
  bool prepare(const asio::ip::tcp::endpoint& there, asio::error_code& error);
  void on_connected();
  void on_handshake(HandshakeResult shaken, std::uint16_t port);
  void end_with(DialEnd end, const std::string& why, ByteStream stream = {});

  asio::any_io_executor executor_;
  DialWay way_;
  std::string host_;
  LoopStream::Socket socket_;
  NameLookup lookup_;
  std::vector<asio::ip::tcp::endpoint> places_;
  std::size_t tried_ = 0;  // of the places, twice: in haste, and with all the time there is
  asio::steady_timer haste_;
  asio::error_code last_error_;
  std::uint64_t handshake_ = 0;  // its number, while it is under way
  Done done_;
};

// The same at once: blocks until it has connected, has failed, or the time is over.
struct DialledNow {
  DialEnd end = DialEnd::kNoConnection;
  ByteStream stream;
  std::string why = {};  // As for Dialer::Done, but only after kNoConnection and kNoHandshake.
};
[[nodiscard]] DialledNow dial_now(const asio::any_io_executor& executor, const std::string& host,
                                  std::uint16_t port, const DialWay& way, MonoTime deadline);

}  // namespace skein
