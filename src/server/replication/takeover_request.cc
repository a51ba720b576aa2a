#include <skein/server/replication/takeover_request.h>

#include <utility>

#include <skein/config/settings.h>
#include <skein/resp/login.h>

namespace skein {

TakeoverRequest::TakeoverRequest(asio::io_context& loop, const Settings& settings, const std::string& host,
                                 std::uint16_t port, bool force,
                                 std::function<void(const std::string&)> refused)
    : refused_(std::move(refused)), client_(std::make_shared<RespClient>(loop.get_executor(), this)) {
  client_->read_replies(RespClient::kReadSize, 0);
  client_->log_in(settings.masteruser, settings.effective_masterauth());
  force ? client_->send_command({"CLUSTER", "FAILOVER", "FORCE"})
        : client_->send_command({"CLUSTER", "FAILOVER"});
  client_->connect(host, port, {.source = settings.bind_source_addr, .uses_tls = settings.tls_replication});
}

void TakeoverRequest::on_socket_reply(const Reply& reply) {
  client_->close();
  if (reply.kind == Reply::Kind::kError) on_socket_down(reply.text);
}

void TakeoverRequest::on_socket_down(const std::string& why) {
  // The callback is moved out first, because it may destroy this object.
  std::exchange(refused_, nullptr)(explain_peer_error(why));
}

}  // namespace skein
