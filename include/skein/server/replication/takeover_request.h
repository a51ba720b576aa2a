// Connects to a replica as a client and sends it CLUSTER FAILOVER, so that it replaces this node.
//
// It is used for Redis, Valkey and older Skein replicas, which cannot be asked over the cluster bus. Only a
// failure of the request is reported here; the outcome of the failover is seen on the bus.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <string>

#include <asio/io_context.hpp>

#include <skein/net/resp_client.h>

namespace skein {

class TakeoverRequest final : public RespClient::Owner {
 public:
  struct Target {
    std::string host;
    std::uint16_t port = 0;
    DialWay way;
    std::string user;      // The value of masteruser.
    std::string password;  // The value of masterauth. If it is empty, no AUTH is sent.
    // Adds FORCE, for when this node has no writes that the replica needs to wait for.
    bool without_primary = false;
  };
  // Sends the request. If it fails, `refused` is called once from the event loop with the reason. Destroying
  // the returned object cancels the request.
  [[nodiscard]] static std::shared_ptr<TakeoverRequest> send(
      asio::io_context& loop, const Target& target, std::function<void(const std::string& why)> refused);
  ~TakeoverRequest() override { client_->close(); }

 private:
  TakeoverRequest() = default;
  void on_socket_up() override { client_->read(buffer_); }
  void on_socket_read(std::string_view bytes) override;
  void on_socket_down(const std::string& why) override;

  std::size_t replies_wanted_ = 1;
  std::function<void(const std::string&)> refused_;
  std::shared_ptr<RespClient> client_;
  std::array<char, 1024> buffer_{};
  std::string received_;
};

}  // namespace skein
