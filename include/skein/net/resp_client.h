// An outgoing connection on which this server is the client of another one. Replication, MIGRATE, Sentinel
// and --check-takeover all use it.
//
// A client connects once and has no timeouts or retries of its own. It reads only when asked to, so an idle
// client does not notice a disconnect until its next use. The asynchronous functions require the client to be
// owned by a shared_ptr, and pending operations keep it alive.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <skein/net/dialer.h>
#include <skein/resp/reply.h>

namespace skein {

class RespClient : public std::enable_shared_from_this<RespClient> {
 public:
  // The step that failed. Only connect_blocking() reports kConnectTimeout. kRead includes invalid replies.
  enum class Failure : std::uint8_t { kResolve, kConnect, kHandshake, kConnectTimeout, kWrite, kRead };

  // Callbacks run from the event loop, never from inside a call to the client. They may close the client and
  // destroy the owner. An owner must close or detach the client before it is destroyed.
  class Owner {
   public:
    virtual ~Owner() = default;
    virtual void on_socket_up() {}
    // Called when bytes from send() have been written, or when exchange() has written more after it had to
    // wait for the socket.
    virtual void on_socket_written() {}
    virtual void on_socket_read(std::string_view /*bytes*/) {}
    virtual void on_socket_reply(const Reply& /*reply*/) {}
    // Called at most once, when the connection has failed. The client is already closed.
    virtual void on_socket_down(const std::string& why) = 0;
  };

  static constexpr std::size_t kReadSize = 16UL * 1024;

  explicit RespClient(const asio::any_io_executor& executor, Owner* owner = nullptr)
      : stream_(executor), owner_(owner) {}

  void connect(const std::string& host, std::uint16_t port, const DialWay& way);
  // Changes who receives the callbacks. Null detaches the client: it stops reading but stays connected.
  void set_owner(Owner* owner) { owner_ = owner; }
  // Disconnects, or cancels the connection attempt. No callback runs afterwards.
  void close();
  // Makes the connection fail from the event loop.
  void fail_later(Failure failure, std::string why);

  // Copies `bytes` to the output queue. It may be called before the connection is established.
  void send(std::string_view bytes);
  // Reads once, directly into `into`, and calls on_socket_read(). Requires an established connection. The
  // buffer must not be empty, and must stay valid until the callback or close().
  void read(std::span<char> into);
  // Keeps reading, and calls on_socket_reply() for each reply. Requires an established connection, which
  // fails if the input is not RESP2 or exceeds these limits (see ReplyReader).
  void read_replies(std::size_t max_bytes, std::size_t max_elements);
  // Sends both buffers without copying them, and passes all input to on_socket_read() until the client is
  // detached. The buffers must stay valid until they are sent or the client is closed. Requires an
  // established connection on which send() and read() are not used.
  void exchange(std::string_view head, std::string_view body);

  // These block until `deadline` at most, and need neither an owner nor a running event loop. On an error or
  // timeout they return false or an empty view, and set failure().
  [[nodiscard]] bool connect_blocking(const std::string& host, std::uint16_t port, const DialWay& way,
                                      MonoTime deadline);
  [[nodiscard]] bool send_blocking(std::string_view head, std::string_view body, MonoTime deadline);
  [[nodiscard]] std::string_view read_blocking(std::span<char> into, MonoTime deadline);

  // Returns the number of output bytes whose write has not completed.
  [[nodiscard]] std::size_t unsent() const { return sending_.size() + queued_.size() + borrowed_size(); }
  [[nodiscard]] std::optional<Failure> failure() const { return failure_; }
  [[nodiscard]] const LoopStream& stream() const { return stream_; }

 private:
  [[nodiscard]] std::size_t borrowed_size() const { return borrowed_[0].size() + borrowed_[1].size(); }
  void fail(Failure failure, const std::string& why);
  void flush();
  // Writes `borrowed_` until the socket would block. Returns any other error.
  [[nodiscard]] asio::error_code write_borrowed();
  void await_writable();
  void await_readable();
  void receive();

  std::shared_ptr<Dialer> dialer_;  // It exists only during the connection attempt.
  LoopStream stream_;
  Owner* owner_;
  std::optional<Failure> failure_;
  std::string sending_;                       // The bytes of the write in progress.
  std::string queued_;                        // The bytes that will be written together after `sending_`.
  std::array<std::string_view, 2> borrowed_;  // The unsent parts of the caller's buffers.
  std::span<char> into_;  // The buffer given to read(). It is empty if the client reads continuously.
  std::optional<ReplyReader> reader_;
  bool awaits_input_ = false;
  bool filled_buffer_ = false;  // The last read() filled its buffer, so the next one need not wait for epoll.
};

}  // namespace skein
