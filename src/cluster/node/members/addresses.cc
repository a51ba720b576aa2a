// Every PING gives its sender's address: the announced host or the source IP, and the ports. An address is
// known to be wrong when a node with a different ID answers there.
#include <fmt/format.h>

#include "links/links.h"
#include "links/own_address.h"
#include "members/addresses.h"
#include "state/decisions.h"
#include "state/node_editor.h"

#include <skein/base/host_text.h>

namespace skein::member {

namespace {

constexpr seconds kWrongNodeDelay{1};

}  // namespace

void Addresses::update_address(const Arrival& arrival) {
  // Only an inbound link reveals the sender's address. An outbound link goes to the address that is already
  // known.
  if (!arrival.origin.link.is_inbound()) return;
  NodeHealth& heard = health(arrival.sender);
  const std::string_view source = arrival.origin.remote_ip;
  if (!arrival.packet.ip.empty() || source == heard.answered_at) {
    heard.unverified_source.reset();
  } else if (!heard.unverified_source || heard.unverified_source->ip != source) {
    heard.unverified_source = NodeHealth::UnverifiedSource{std::string(source), arrival.now.mono};
  }
  adopt_address(arrival.sender, arrival.sender_address(settings_), arrival.now.mono);
}

void Addresses::note_answer(NodeIndex index) {
  NodeHealth& heard = health(index);
  heard.answered_at = topology_.node(index).address.ip;
  if (heard.unverified_source && heard.unverified_source->ip == heard.answered_at)
    heard.unverified_source.reset();
}

void Addresses::learn_address_from(const GossipEntry& entry, NodeIndex index, MonoTime now) {
  const Node& node = topology_.node(index);
  const bool is_lost = node.flags.has(NodeFlag::kNoAddress);
  const bool looks_dead = node.flags.has_any(NodeFlag::kPfail | NodeFlag::kFail);
  if (index == kSelf || !(is_lost || looks_dead)) return;
  if (entry.flags.has_any(NodeFlag::kNoAddress | NodeFlag::kHandshake | NodeFlag::kPfail | NodeFlag::kFail))
    return;
  if (entry.ip.empty() || entry.bus_port == 0) return;
  const NodeAddress address{std::string(entry.ip), entry.port, entry.other_port, entry.bus_port,
                            settings_.tls_cluster};
  // Ignore gossip about an address at which a different node recently answered. Other nodes may not have
  // noticed yet.
  const NodeLinks& link = links(index);
  if (same_endpoint(address, link.not_at) && now - link.not_at_since < settings_.node_timeout) return;
  adopt_address(index, address, now);
}

void Addresses::adopt_address(NodeIndex index, const NodeAddress& address, MonoTime now) {
  if (topology_.node(index).address == address || !is_host(address.ip) ||
      uses_.own_address.is_own_endpoint(address))
    return;
  // Only the secondary (TLS or plain) client port changed, so there is no need to reconnect. This happens on
  // each node's first PING after startup, because nodes.conf stores only one client port.
  if (const NodeAddress& known = topology_.node(index).address;
      same_endpoint(address, known) && address.port == known.port) {
    return uses_.rows.set_address(index, address);
  }
  // Wait before retrying an address at which a different node just answered. Otherwise, nodes behind one NAT
  // address without cluster-announce-ip would cause a tight reconnect loop.
  const bool just_refuted =
      same_endpoint(address, links(index).not_at) && now - links(index).not_at_since < kWrongNodeDelay;
  if (just_refuted || !uses_.decisions.note_address(index, address, now)) return;
  uses_.rows.set_address(index, address);
  uses_.bus_links.close_out_link(index, now);
  uses_.bus_links.open_link(index, now);
  log(EventLevel::kWarning, fmt::format("Address updated for node {}, now {}:{}",
                                        topology_.node(index).id.view(), address.ip, address.port));
}

}  // namespace skein::member
