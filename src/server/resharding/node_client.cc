#include "node_client.h"

#include <utility>

#include <skein/cluster/node/node.h>
#include <skein/config/settings.h>
#include <skein/resp/missing_right.h>
#include <skein/resp/reply_errors.h>
#include <skein/resp/request_text.h>

namespace skein {

NodeClient::NodeClient(asio::io_context& loop, const Settings& settings, const ClusterNode& self,
                       const Node& peer, Callbacks callbacks)
    : socket_(std::make_shared<RespClient>(loop.get_executor(), static_cast<RespClient::Owner*>(this))),
      callbacks_(std::move(callbacks)),
      awaits_login_(!settings.masterauth.empty()) {
  if (awaits_login_)
    send_command(
        {"AUTH", settings.masteruser.empty() ? "default" : settings.masteruser, settings.masterauth});
  socket_->connect(peer.address.ip, peer.address.port_for(self.settings().replication_port_kind()),
                   {.source = settings.bind_source_addr, .uses_tls = settings.tls_replication});
}

void NodeClient::send_command(const std::vector<std::string>& arguments) {
  std::string bytes;
  request_text::append_head(bytes, '*', arguments.size());
  for (const std::string& argument : arguments) request_text::append_word(bytes, argument);
  socket_->send(bytes);
}

std::string NodeClient::explain(const Reply& error) {
  std::string text(errors::shown(error.text, 512));
  if (text.starts_with("NOAUTH") || text.starts_with("WRONGPASS"))
    return text + " Set masterauth, and masteruser if needed, on this node";
  if (const std::string right = missing_right("-" + error.text); !right.empty())
    return text + ". Grant masteruser " + right + " there";
  return text;
}

void NodeClient::on_socket_up() { socket_->read_replies(max_reply_bytes_, max_reply_bytes_ / 16); }

// Each callback is copied first, because it may destroy this object.
void NodeClient::on_socket_written() { std::function(callbacks_.on_written)(); }

void NodeClient::on_socket_reply(const Reply& reply) {
  if (!std::exchange(awaits_login_, false)) return std::function(callbacks_.on_reply)(reply);
  if (reply.kind != Reply::Kind::kError) return;
  socket_->close();
  on_socket_down(explain(reply));
}

void NodeClient::on_socket_down(const std::string& why) { std::function(callbacks_.on_failed)(why); }

}  // namespace skein
