#include "replication_links.h"

#include <utility>

#include "world.h"

namespace skein::sim {

ConnectionNumber ReplicationLinks::connect(std::size_t server, const std::string& ip) {
  const ConnectionNumber own = std::exchange(next_, next_ + 2);
  const auto peer = world_.machine_at(ip);
  ends_[own] = {server, peer.value_or(server)};
  if (peer) ends_[own ^ 1] = {*peer, server};
  post(own ^ 1, {Packet::Kind::kConnect});
  return own;
}

void ReplicationLinks::send(ConnectionNumber from, std::string_view bytes) {
  post(from ^ 1, {Packet::Kind::kData, std::string(bytes)});
}

void ReplicationLinks::close(ConnectionNumber end) {
  if (ends_.erase(end) > 0) post(end ^ 1, {Packet::Kind::kClose});
}

void ReplicationLinks::on_killed(std::size_t server) {
  std::erase_if(ends_, [&](const auto& end) { return end.second.server == server; });
  for (auto& [number, end] : ends_) {
    if (end.peer != server) continue;
    if (world_.is_cut(end.server, server)) end.inbound.clear();
    post(number, {Packet::Kind::kClose});
  }
}

void ReplicationLinks::post(ConnectionNumber to, Packet packet) {
  const auto end = ends_.find(to);
  if (end == ends_.end()) return;
  end->second.inbound.push_back(std::move(packet));
  if (!std::exchange(end->second.is_scheduled, true))
    queue_.after(milliseconds{1}, [this, to] { deliver(to); });
}

void ReplicationLinks::deliver(ConnectionNumber to) {
  // The node can close the connection in any of its handlers.
  for (auto found = ends_.find(to); found != ends_.end(); found = ends_.find(to)) {
    End& end = found->second;
    end.is_scheduled = !end.inbound.empty();
    if (!end.is_scheduled) return;
    if (world_.is_cut(end.server, end.peer) || world_.paused_until(end.server) > world_.now())
      return queue_.after(milliseconds{200}, [this, to] { deliver(to); });
    if (!world_.runs(end.server)) return close(to);
    const Packet packet = std::move(end.inbound.front());
    end.inbound.pop_front();
    ReplicationNode& node = world_.server(end.server).node();
    switch (packet.kind) {
      case Packet::Kind::kConnect: post(to ^ 1, {Packet::Kind::kAccept}); break;
      case Packet::Kind::kAccept: node.on_connected(to); break;
      case Packet::Kind::kData: node.on_bytes(to, packet.bytes); break;
      case Packet::Kind::kClose:
        ends_.erase(found);
        node.on_lost(to);
        break;
    }
  }
}

}  // namespace skein::sim
