#include "peer_summaries.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include <skein/base/clock.h>
#include <skein/cluster/node/node.h>

namespace skein {

namespace {

constexpr seconds kSummaryTimeout{5};
constexpr seconds kDashboardIdleTime{30};
constexpr std::size_t kMaxSummaryBytes = std::size_t{64} << 10;

void fail_peer(PeerSummaries::Peer& peer, std::string problem) {
  peer.problem = std::move(problem);
  peer.is_waiting = false;
  peer.client.reset();
}

void take_summary(PeerSummaries::Peer& peer, const Reply& reply) {
  if (!std::exchange(peer.is_waiting, false)) return fail_peer(peer, "The node sent an unexpected reply");
  if (reply.kind == Reply::Kind::kError) {
    const bool is_unsupported = reply.text.starts_with("ERR unknown");
    return fail_peer(peer, is_unsupported ? "This version does not report figures"
                                          : explain_peer_error(reply.text));
  }
  if (!reply.text.starts_with('{') || reply.text.find('\0') != std::string::npos ||
      !nlohmann::json::accept(reply.text))
    return fail_peer(peer, "The node sent invalid JSON");
  peer.summary = reply.text;
  peer.received_at = read_boot_clock();
  peer.problem.clear();
}

}  // namespace

milliseconds PeerSummaries::interval_for(std::size_t nodes) {
  return std::max(milliseconds{900}, milliseconds{20} * static_cast<std::int64_t>(nodes));
}

void PeerSummaries::refresh(const ClusterNode& node, MonoTime now) {
  const Topology& topology = node.topology();
  refreshed_at_ = now;
  std::erase_if(peers_, [&](const auto& entry) { return topology.find(entry.first).is_none(); });
  topology.for_each_node([&](NodeIndex index, const Node& other) {
    // Skip nodes that have not answered on the cluster bus, because the request would send them the
    // masterauth password.
    if (index == kSelf || other.in_handshake() || node.views.is_hearsay(index) || !other.address.is_known())
      return;
    Peer& peer = peers_[other.id];
    const nanoseconds waited = peer.asked_at ? now - *peer.asked_at : nanoseconds::max();
    if (!peer.is_waiting && !other.has_failed() && waited >= interval_for(topology.node_count()))
      ask(node, other, peer, now);
  });
}

void PeerSummaries::ask(const ClusterNode& self, const Node& node, Peer& peer, MonoTime now) {
  if (peer.client == nullptr) {
    peer.client = std::make_unique<NodeClient>(
        loop_, settings_, self, node,
        NodeClient::Options{.on_reply = [&peer](const Reply& reply) { take_summary(peer, reply); },
                            .on_failed =
                                [&peer](const std::string& why) { fail_peer(peer, explain_peer_error(why)); },
                            .timeout = kSummaryTimeout,
                            .max_reply_bytes = kMaxSummaryBytes});
  }
  peer.client->send_command({"CLUSTER", "SUMMARY"});
  peer.asked_at = now;
  peer.is_waiting = true;
}

void PeerSummaries::drop_if_idle(MonoTime now) {
  if (now - refreshed_at_ > kDashboardIdleTime) peers_.clear();
}

const PeerSummaries::Peer* PeerSummaries::find(const NodeId& id) const {
  const auto found = peers_.find(id);
  return found == peers_.end() ? nullptr : &found->second;
}

}  // namespace skein
