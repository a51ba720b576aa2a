// One connection to our primary: found by name or address, made, read from, written to.
//
// Lives until its last pending handler. Once dropped it tells its owner nothing more.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include <asio/io_context.hpp>

#include <skein/base/time.h>
#include <skein/net/dialer.h>

namespace skein {

class PrimarySocket : public std::enable_shared_from_this<PrimarySocket> {
 public:
  class Owner {
   public:
    virtual ~Owner() = default;
    virtual void on_socket_up() = 0;
    virtual void on_socket_read(std::size_t bytes) = 0;
    virtual void on_socket_down(const std::string& why) = 0;
  };

  PrimarySocket(asio::io_context& loop, Owner& owner) : stream_(loop.get_executor()), owner_(&owner) {}

  void connect(const std::string& host, std::uint16_t port, const DialWay& way, seconds keepalive);
  // One read at a time, into memory that stays until it is told or the socket is dropped.
  void read(std::span<char> into);
  void send(std::string_view bytes);
  // Bytes not yet taken by the system.
  [[nodiscard]] std::size_t unsent() const { return sending_.size() + waiting_.size(); }
  void drop();

  [[nodiscard]] const LoopStream& stream() const { return stream_; }

 private:
  void up(LoopStream stream, seconds keepalive);
  void down(const std::string& why);
  void read_now();
  void write();

  std::shared_ptr<Dialer> dialer_;  // until it has connected
  LoopStream stream_;
  Owner* owner_;  // null once dropped
  std::span<char> room_;
  bool has_more_ = false;  // probably: the last read was as large as it could be
  std::string sending_;
  std::string waiting_;
};

}  // namespace skein
