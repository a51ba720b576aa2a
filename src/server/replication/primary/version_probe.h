// Connects to a replica's port and detects its Redis version (see skein/replication/peer_verdict.h).
//
// The probe sends no password and no bytes that the replica chose. Unless it is destroyed first, it reports
// the result from the event loop within a second. The callback may destroy the probe.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <skein/base/redis_version.h>
#include <skein/net/resp_client.h>
#include <skein/replication/peer_verdict.h>

namespace skein {

class VersionProbe final : public RespClient::Owner {
 public:
  using Done = std::function<void(std::optional<RdbAudience>, ModuleSet)>;

  VersionProbe(const asio::any_io_executor& executor, const asio::ip::tcp::endpoint& address,
               const DialWay& way, Done done)
      : client_(std::make_shared<RespClient>(executor, this)), done_(std::move(done)) {
    // The timeout is short because the replica is waiting for its sync. The replica is known to be up, so a
    // timeout usually means a firewall.
    client_->set_timeout(seconds{1});
    client_->send(encode_version_probe());
    client_->connect(address.address().to_string(), address.port(), way);
  }
  ~VersionProbe() override { client_->close(); }

 private:
  void on_socket_up() override { client_->read(buffer_); }
  void on_socket_read(std::string_view bytes) override {
    answer_ += bytes;
    answer_.size() < buffer_.size() ? client_->read(buffer_) : on_socket_down({});
  }
  void on_socket_down(const std::string& /*why*/) override {
    client_->close();
    std::exchange(done_, nullptr)(parse_version_probe(answer_), parse_module_probe(answer_));
  }

  std::shared_ptr<RespClient> client_;
  std::array<char, 1024> buffer_{};  // The probe stops reading once it has received this many bytes.
  std::string answer_;
  Done done_;
};

}  // namespace skein
