// Connects to a replica as a client and sends it CLUSTER FAILOVER, so that it replaces this node.
//
// It is used for Redis and Valkey replicas, which cannot be asked over the cluster bus. Only a
// failure of the request is reported here; the outcome of the failover is seen on the bus.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include <asio/io_context.hpp>

#include <skein/net/resp_client.h>

namespace skein {

struct Settings;

class TakeoverRequest final : public RespClient::Owner {
 public:
  // Sends the request as masteruser. `force` is for when this node has no writes that the replica needs to
  // wait for. If the request fails, `refused` is called once from the event loop with the reason. Destroying
  // the object cancels the request.
  TakeoverRequest(asio::io_context& loop, const Settings& settings, const std::string& host,
                  std::uint16_t port, bool force, std::function<void(const std::string& why)> refused);
  ~TakeoverRequest() override { client_->close(); }

 private:
  void on_socket_reply(const Reply& reply) override;
  void on_socket_down(const std::string& why) override;

  std::function<void(const std::string&)> refused_;
  std::shared_ptr<RespClient> client_;
};

}  // namespace skein
