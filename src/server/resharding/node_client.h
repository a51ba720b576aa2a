// A connection to the client port of another cluster node. It logs in as a replica would, with masteruser,
// masterauth and tls-replication.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <asio/io_context.hpp>

#include <skein/net/resp_client.h>
#include <skein/resp/login.h>

namespace skein {

class ClusterNode;
struct Node;
struct Settings;

class NodeClient final : private RespClient::Owner {
 public:
  // The callbacks run from the event loop, and may destroy the client.
  struct Options {
    std::function<void(const Reply&)> on_reply;
    std::function<void(const std::string& reason)> on_failed;
    std::function<void()> on_written = [] {};
    milliseconds timeout{0};  // See RespClient::set_timeout.
    // The default is large enough for the longest reply to CLUSTER GETSLOTMIGRATIONS.
    std::size_t max_reply_bytes = std::size_t{16} << 20;
    std::size_t max_reply_elements = max_reply_bytes / 16;
  };

  NodeClient(asio::io_context& loop, const Settings& settings, const ClusterNode& self, const Node& peer,
             Options options);
  ~NodeClient() override { socket_->close(); }
  NodeClient(const NodeClient&) = delete;
  NodeClient& operator=(const NodeClient&) = delete;

  void send_command(const std::vector<std::string>& arguments) { socket_->send_command(arguments); }
  void send_bytes(std::string_view bytes) { socket_->send(bytes); }
  [[nodiscard]] std::size_t unsent() const { return socket_->unsent(); }

 private:
  // Each callback is copied first, because it may destroy this object.
  void on_socket_written() override { std::function(options_.on_written)(); }
  void on_socket_reply(const Reply& reply) override { std::function(options_.on_reply)(reply); }
  void on_socket_down(const std::string& why) override { std::function(options_.on_failed)(why); }

  std::shared_ptr<RespClient> socket_;
  Options options_;
};

}  // namespace skein
