// A stream that the event loop watches: of the cluster bus, to a primary, to whom keys are brought. Clients,
// of which there are many, have a readiness set of their own (client_net.h).
//
// A callback that is told later is told from the loop, never from inside a call; once the stream is closed it
// is told only an error. A caller that waits keeps the stream where it is until then.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <asio/any_io_executor.hpp>
#include <asio/generic/stream_protocol.hpp>

#include <skein/net/stream.h>

namespace skein {

class LoopStream {
 public:
  using Socket = asio::generic::stream_protocol::socket;
  using Done = std::function<void(const asio::error_code& error)>;

  // A closed one.
  explicit LoopStream(const asio::any_io_executor& executor) : executor_(executor) {}
  // Takes a connected socket over.
  explicit LoopStream(Socket socket);
  LoopStream(const asio::any_io_executor& executor, ByteStream stream);
  // Of one that nobody waits for.
  LoopStream(LoopStream&& other) noexcept = default;
  LoopStream& operator=(LoopStream&& other) noexcept;
  ~LoopStream() { close(); }

  // How many bytes came. The end is an error here, and so is that there is nothing now: `would_block`.
  std::size_t read(std::span<char> into, asio::error_code& error);
  std::size_t write(std::span<const std::string_view> pieces, asio::error_code& error) {
    return stream_.write(pieces, error);
  }
  void when_readable(Done done);
  void when_writable(Done done);
  // Sends all the pieces, in order. They must live until the sending is done; one list at a time.
  void send(std::vector<std::string_view> pieces, Done done);
  // True when they have left already: then `done` is not told.
  [[nodiscard]] bool send_now(std::vector<std::string_view> pieces, Done done);
  // Returns how many bytes of the sending the peer has not acknowledged, including those in the kernel.
  [[nodiscard]] std::size_t unacknowledged() const;
  void close();

  [[nodiscard]] asio::any_io_executor executor() { return executor_; }
  [[nodiscard]] SocketOptions options() const { return stream_.options(); }
  [[nodiscard]] int shown_number() const { return stream_.shown_number(); }
  [[nodiscard]] bool is_open() const { return stream_.is_open(); }
  [[nodiscard]] bool is_plain() const { return stream_.is_plain(); }
  // For who waits without the loop.
  [[nodiscard]] const ByteStream& stream() const { return stream_; }

  // An IPv4 address in IPv6 clothes is shown as IPv4. Empty when there is none any more.
  struct End {
    std::string ip;
    std::uint16_t port = 0;
    [[nodiscard]] std::string text() const;  // "ip:port"
  };
  [[nodiscard]] End remote() const;
  [[nodiscard]] End local() const;

 private:
  class Watch;

  [[nodiscard]] Watch& watch();
  // As send_now.
  [[nodiscard]] bool send_rest(Done done);

  asio::any_io_executor executor_;
  ByteStream stream_;
  std::shared_ptr<Watch> watch_;  // once somebody has waited
  std::vector<std::string_view> unsent_;
};

}  // namespace skein
