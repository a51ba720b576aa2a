// A Sentinel's connection to a server or to another Sentinel. It encodes commands, and replaces the
// sentinel::kOwnIp placeholder in them with the connection's local address.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <skein/net/resp_client.h>

namespace skein {

struct Settings;

class SentinelConnection final : public std::enable_shared_from_this<SentinelConnection>,
                                 public RespClient::Owner {
 public:
  struct Hooks {
    std::function<void(const Reply&)> on_reply;
    // Called once if the connection fails, but never after close().
    std::function<void(const std::string& why)> on_closed;
  };
  // `max_elements` limits the size of a reply. The default fits SENTINEL MASTER, which has about 25 fields.
  SentinelConnection(const asio::any_io_executor& executor, Hooks hooks, std::size_t max_elements = 128)
      : hooks_(std::move(hooks)), client_(std::make_shared<RespClient>(executor, this)) {
    client_->read_replies(kMaxReplyBytes, max_elements);
  }
  ~SentinelConnection() override { close(); }

  // `name` is the host name that was resolved to `host`, if there is one.
  void open(const std::string& host, std::uint16_t port, const Settings& settings,
            const std::string& name = {});
  // Sends a command, or queues it until the connection is established and the local address is known.
  void send(std::vector<std::string> command);
  void close() { client_->close(); }

 private:
  static constexpr std::size_t kMaxReplyBytes = 1024UL * 1024;  // A typical INFO reply has a few kilobytes.

  void flush();
  void on_socket_up() override { flush(); }
  // shared_from_this() keeps this connection alive during the call, because the hook may drop the last other
  // reference.
  void on_socket_reply(const Reply& reply) override { shared_from_this()->hooks_.on_reply(reply); }
  void on_socket_down(const std::string& why) override { shared_from_this()->hooks_.on_closed(why); }

  Hooks hooks_;
  std::shared_ptr<RespClient> client_;
  std::vector<std::vector<std::string>> queued_;
};

}  // namespace skein
