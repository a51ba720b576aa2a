#include "node_client.h"

#include <utility>

#include <skein/cluster/node/node.h>
#include <skein/config/settings.h>

namespace skein {

NodeClient::NodeClient(asio::io_context& loop, const Settings& settings, const ClusterNode& self,
                       const Node& peer, Options options)
    : socket_(std::make_shared<RespClient>(loop.get_executor(), static_cast<RespClient::Owner*>(this))),
      options_(std::move(options)) {
  socket_->read_replies(options_.max_reply_bytes, options_.max_reply_elements);
  socket_->set_timeout(options_.timeout);
  socket_->log_in(settings.masteruser.empty() ? "default" : settings.masteruser,
                  settings.effective_masterauth());
  socket_->connect(peer.address.ip, peer.address.port_for(self.settings().replication_port_kind()),
                   {.source = settings.bind_source_addr, .uses_tls = settings.tls_replication});
}

}  // namespace skein
