// A connection to the client port of another cluster node. It logs in as a replica would, with masteruser,
// masterauth and tls-replication.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <asio/io_context.hpp>

#include <skein/net/resp_client.h>

namespace skein {

class ClusterNode;
struct Node;
struct Settings;

class NodeClient final : private RespClient::Owner {
 public:
  // The callbacks run from the event loop, and may destroy the client.
  struct Callbacks {
    std::function<void(const Reply&)> on_reply;
    std::function<void(const std::string& reason)> on_failed;
    std::function<void()> on_written = [] {};
  };

  NodeClient(asio::io_context& loop, const Settings& settings, const ClusterNode& self, const Node& peer,
             Callbacks callbacks);
  ~NodeClient() override { socket_->close(); }
  NodeClient(const NodeClient&) = delete;
  NodeClient& operator=(const NodeClient&) = delete;

  // Must be called before the connection is established.
  void limit_replies(std::size_t bytes) { max_reply_bytes_ = bytes; }
  void send_command(const std::vector<std::string>& arguments);
  void send_bytes(std::string_view bytes) { socket_->send(bytes); }
  [[nodiscard]] std::size_t unsent() const { return socket_->unsent(); }

  // Returns an error reply's text, followed by the fix if the cause is a missing password or permission.
  [[nodiscard]] static std::string explain(const Reply& error);

 private:
  void on_socket_up() override;
  void on_socket_written() override;
  void on_socket_reply(const Reply& reply) override;
  void on_socket_down(const std::string& why) override;

  std::shared_ptr<RespClient> socket_;
  Callbacks callbacks_;
  bool awaits_login_ = false;
  // The default leaves room for a full CLUSTER GETSLOTMIGRATIONS.
  std::size_t max_reply_bytes_ = std::size_t{16} << 20;
};

}  // namespace skein
