// Connects to a replica's port and detects its Redis version (see skein/replication/peer_verdict.h).
//
// The probe sends no password and no bytes that the replica chose. Unless it is cancelled, it reports the
// result from the event loop within a second. Its pending timer keeps it alive until then.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <asio/steady_timer.hpp>

#include <skein/base/redis_version.h>
#include <skein/net/resp_client.h>

namespace skein {

class VersionProbe : public std::enable_shared_from_this<VersionProbe>, public RespClient::Owner {
 public:
  using Done = std::function<void(std::optional<RdbAudience>)>;

  explicit VersionProbe(const asio::any_io_executor& executor)
      : client_(std::make_shared<RespClient>(executor, this)), timer_(executor) {}
  void ask(const asio::ip::tcp::endpoint& address, const DialWay& way, Done done);
  void cancel();

 private:
  void count_down(int ticks);
  void on_socket_up() override { client_->read(buffer_); }
  void on_socket_read(std::string_view bytes) override;
  void on_socket_down(const std::string& /*why*/) override { end(); }
  void end();

  std::shared_ptr<RespClient> client_;
  asio::steady_timer timer_;
  std::array<char, 1024> buffer_{};  // The probe stops reading once it has received this many bytes.
  std::string answer_;
  Done done_;
};

}  // namespace skein
