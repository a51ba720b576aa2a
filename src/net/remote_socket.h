// The main thread's stand-in for a socket that an I/O thread owns. To ClientConnection it behaves like a
// socket with buffers and level-triggered events, so the layers above need not know which thread has the real
// one.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include <skein/net/client_net.h>

#include "io_channel.h"

namespace skein {

class WorkerLink;

class RemoteSocket final : public ByteStream::Coding {
 public:
  RemoteSocket(WorkerLink& link, std::uint32_t number, ClientConnection& connection)
      : link_(link), connection_(connection), number_(number) {}

  // Requires connection.is_remote().
  static RemoteSocket& of(const ClientConnection& connection) {
    return static_cast<RemoteSocket&>(connection.stream_.coding());
  }

  std::size_t read(ByteStream& stream, std::span<char> into, asio::error_code& error) override;
  std::size_t write(ByteStream& stream, std::span<const std::string_view> pieces,
                    asio::error_code& error) override;
  [[nodiscard]] bool has_hidden_bytes() const override {
    return !inbox_.empty() || has_ended_ || has_failed_;
  }
  [[nodiscard]] std::size_t memory() const override {
    return (inbox_.empty() ? 0 : inbox_.capacity()) + backlog_;
  }
  void end(ByteStream& stream) override;

  void on_message(const MessageRing<ToMain>::Message& message);
  // Called when the full ring buffer to the I/O thread has space again.
  void on_room();
  // Schedules deliver_events() if an event is pending for which the connection waits.
  void check_events();
  // Calls the connection's handler as for an epoll event. The handler may destroy this object.
  void deliver_events();

  // These implement the functions of ClientConnection with the same names.
  [[nodiscard]] std::size_t backlog() const { return backlog_; }
  [[nodiscard]] bool confirm_sent();
  void recall();
  // Lets the final flush at shutdown exceed the flow control window, because there is no later event loop
  // iteration to send the remaining output.
  void allow_last_write();

 private:
  [[nodiscard]] bool may_write() const;
  [[nodiscard]] std::uint32_t pending_events() const;
  void on_data(std::string_view bytes);

  WorkerLink& link_;
  ClientConnection& connection_;
  std::string_view arriving_;  // Input that is still in the ring. It is set only during on_data().
  std::string inbox_;          // Input that the connection has not read yet, from `inbox_start_` on.
  std::size_t inbox_start_ = 0;
  // The socket that the I/O thread has handed back. The connection gets this socket once `inbox_` is empty.
  std::unique_ptr<ByteStream> returned_;
  std::uint32_t number_;
  std::size_t unacknowledged_input_ = 0;
  std::size_t unconfirmed_output_ = 0;
  std::uint32_t backlog_ = 0;
  bool has_hung_up_ = false;
  bool has_ended_ = false;
  bool has_failed_ = false;
  bool awaits_confirmation_ = false;
  bool awaits_room_ = false;
  bool is_recalled_ = false;
  bool is_scheduled_ = false;
  bool ignores_window_ = false;
};

}  // namespace skein
