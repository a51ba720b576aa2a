// An outgoing connection on which this server is the client of another one. It logs in, enforces a timeout,
// and describes each failure.
//
// A client connects once, and leaves retries to its owner. It reads only when asked to, so an idle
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
#include <vector>

#include <skein/net/dialer.h>
#include <skein/resp/reply.h>

namespace skein {

class RespClient : public std::enable_shared_from_this<RespClient> {
 public:
  // The step that failed or timed out.
  enum class Failure : std::uint8_t {
    kResolve,
    kConnect,
    kHandshake,
    kConnectTimeout,
    kWrite,
    kRead,
    kProtocol,
    kLogin
  };

  // Callbacks run from the event loop, never from inside a call to the client. They may close the client and
  // destroy the owner. Before an owner is destroyed, it must close or detach its client.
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

  // Makes the client parse its input, and call on_socket_reply() for each reply. The connection fails if the
  // input is not RESP2 or exceeds these limits (see ReplyReader). Call it before the connection is
  // established.
  void read_replies(std::size_t max_bytes, std::size_t max_elements) {
    reader_.emplace(max_bytes, max_elements);
  }
  // Limits the time from connect() to the first reply, and then each wait for a reply to send_command().
  // Without read_replies(), no reply is ever recognized, so the timeout limits the total lifetime of the
  // connection. Zero, the default, means no limit.
  void set_timeout(milliseconds timeout) { timeout_ = timeout; }
  // Queues AUTH, unless `password` is empty. The owner does not see the reply, and a refusal makes the
  // connection fail. Requires read_replies(), and that no reply is outstanding.
  void log_in(const std::string& user, const std::string& password);
  void connect(const std::string& host, std::uint16_t port, const DialWay& way);
  // Changes who receives the callbacks. Null detaches the client: it stops reading but stays connected.
  void set_owner(Owner* owner) { owner_ = owner; }
  // Disconnects, or cancels the connection attempt. No callback runs afterwards.
  void close();
  // Schedules a failure: the event loop later closes the connection and calls on_socket_down().
  void fail_later(Failure failure, std::string why);

  // Copies `bytes` to the output queue. It may be called before the connection is established.
  void send(std::string_view bytes);
  // Like send(), but on_socket_written() is not called if the socket takes everything at once. That saves an
  // event loop iteration.
  void send_quietly(std::string_view bytes);
  // Like send(), for a command that gets one reply.
  void send_command(const std::vector<std::string>& arguments);
  // Reads once, directly into `into`, and calls on_socket_read(). Requires an established connection. The
  // buffer must not be empty, and must stay valid until the callback or close().
  void read(std::span<char> into);
  // Sends both buffers without copying them, and passes all input to on_socket_read() until the client is
  // detached. The buffers must stay valid until they are sent or the client is closed. Requires an
  // established connection on which send() and read() are not used.
  void exchange(std::string_view head, std::string_view body);

  // These block until `deadline` at most, and need neither an owner nor a running event loop. On an error or
  // timeout they return false or an empty view, and set failure() and why().
  [[nodiscard]] bool connect_blocking(const std::string& host, std::uint16_t port, const DialWay& way,
                                      MonoTime deadline);
  [[nodiscard]] bool send_blocking(std::string_view head, std::string_view body, MonoTime deadline);
  [[nodiscard]] std::string_view read_blocking(std::span<char> into, MonoTime deadline);
  // Reads until `replies` has at least `count` elements. This function and the next require read_replies().
  [[nodiscard]] bool receive_blocking(std::vector<Reply>& replies, std::size_t count, std::span<char> buffer,
                                      MonoTime deadline);
  [[nodiscard]] bool log_in_blocking(const std::string& user, const std::string& password, MonoTime deadline);

  // Returns the number of output bytes whose write has not completed.
  [[nodiscard]] std::size_t unsent() const { return sending_.size() + queued_.size() + borrowed_size(); }
  [[nodiscard]] std::optional<Failure> failure() const { return failure_; }
  [[nodiscard]] const std::string& why() const { return why_; }
  [[nodiscard]] const LoopStream& stream() const { return stream_; }
  // Returns whether the TCP connection is established, even if its TLS handshake has not ended.
  [[nodiscard]] bool has_reached_peer() const {
    return stream_.is_open() || (dialer_ != nullptr && dialer_->is_in_handshake());
  }

 private:
  // A timeout is split into this many consecutive timer waits. A slow command that blocks this node's event
  // loop then uses up only one wait, instead of the whole timeout.
  static constexpr int kTimeoutTicks = 10;

  [[nodiscard]] std::size_t borrowed_size() const { return borrowed_[0].size() + borrowed_[1].size(); }
  // Records the failure for failure() and why(). Always returns false, so that a failing caller can return
  // the result. For kRead and kWrite, an empty `cause` means a timeout.
  bool set_failure(Failure failure, const std::string& cause);
  void fail(Failure failure, const std::string& cause);
  void count_down(int ticks = kTimeoutTicks);
  void deliver(const Reply& reply);
  void flush(bool is_quiet = false);
  // Writes `borrowed_` until the socket would block. Returns any other error.
  [[nodiscard]] asio::error_code write_borrowed();
  void await_writable();
  void await_readable();
  void receive();

  std::shared_ptr<Dialer> dialer_;  // It exists only during the connection attempt.
  LoopStream stream_;
  Owner* owner_;
  std::optional<Failure> failure_;
  std::string why_;
  milliseconds timeout_{0};
  std::shared_ptr<asio::steady_timer> timer_;  // It exists only while the timeout is running.
  std::size_t awaited_replies_ = 0;
  bool awaits_login_ = false;
  std::string sending_;                       // The bytes of the write in progress.
  std::string queued_;                        // The bytes that will be written together after `sending_`.
  std::array<std::string_view, 2> borrowed_;  // The unsent parts of the caller's buffers.
  std::span<char> into_;  // The buffer given to read(). It is empty if the client reads continuously.
  std::optional<ReplyReader> reader_;
  bool awaits_input_ = false;
  bool filled_buffer_ = false;  // The last read() filled its buffer, so the next one need not wait for epoll.
};

}  // namespace skein
