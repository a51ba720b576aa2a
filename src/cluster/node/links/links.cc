#include <algorithm>
#include <utility>

#include "links.h"
#include "own_address.h"
#include "state/node_editor.h"

namespace skein::member {

namespace {

// This matches the limit on inbound bus links from unknown peers.
constexpr std::size_t kMaxUnknownPeers = 128;
constexpr milliseconds kHungReconnect{1000};

bool has_address(const Node& node) {
  return !node.flags.has(NodeFlag::kNoAddress) && !node.address.ip.empty() && node.address.bus_port != 0;
}

}  // namespace

bool Links::open_link(NodeIndex index, MonoTime now) {
  const Node& node = topology_.node(index);
  if (index == kSelf || !links(index).out.is_none() || !has_address(node)) return false;
  // Do not connect to this node's own address, except in a handshake, which detects a MEET to itself from the
  // reply.
  if (!node.in_handshake() && uses_.own_address.is_own_endpoint(node.address)) {
    lose_address(index, now);
    return false;
  }
  auto& link = links(index);
  link.out = new_link(index);
  link.out_is_up = false;
  link.out_created = now;
  link.out_has_answered = false;
  // Start the failure detection timer now. A connection attempt can hang without an error, so a node that
  // starts during a partition would otherwise never mark a peer PFAIL.
  if (!health(index).ping_pending()) health(index).ping_sent = now;
  outbox_.push(OpenLink{link.out, node.id, node.address.ip, node.address.bus_port});
  return true;
}

// The link ID embeds the node index, so that link events need no lookup table.
LinkId Links::new_link(NodeIndex index) { return LinkId::outbound(++last_link_ << 16 | index.value); }

void Links::close_links(NodeIndex index) {
  auto& link = links(index);
  for (const LinkId id : {link.out, link.in}) {
    if (!id.is_none()) outbox_.push(CloseLink{id});
  }
  link.out = {};
  link.out_is_up = false;
  link.in = {};
  set_out_failing(index, std::nullopt);
}

void Links::close_in_link(NodeIndex index) {
  outbox_.push(CloseLink{links(index).in});
  set_in_link(index, {});
}

void Links::set_in_link(NodeIndex index, LinkId link) {
  links(index).in = link;
  lease_.use_link(index, direction_of(links(index).sending()));
}

void Links::set_out_failing(NodeIndex index, std::optional<MonoTime> since) {
  links(index).out_failing_since = since;
  lease_.use_link(index, direction_of(links(index).sending()));
}

void Links::close_out_link(NodeIndex index, MonoTime now) {
  auto& link = links(index);
  if (!link.out.is_none()) outbox_.push(CloseLink{link.out});
  link.out = {};
  if (std::exchange(link.out_is_up, false)) link.out_lost = now;
}

void Links::lose_address(NodeIndex index, MonoTime now) {
  links(index).not_at = topology_.node(index).address;
  links(index).not_at_since = now;
  close_links(index);
  uses_.rows.clear_address(index);
}

NodeIndex Links::node_of_out_link(LinkId link) const {
  if (link.is_inbound() || link.is_none()) return kNoNode;
  const NodeIndex index{static_cast<std::uint16_t>(link.value() >> 1 & 0xffff)};
  if (!topology_.contains(index) || links(index).out != link) return kNoNode;
  return index;
}

NodeIndex Links::note_link_up(LinkId link) {
  const NodeIndex index = node_of_out_link(link);
  if (index.is_none() || links(index).out_is_up) return kNoNode;
  links(index).out_is_up = true;
  return index;
}

void Links::note_out_link_down(LinkId link, MonoTime now) {
  const NodeIndex index = node_of_out_link(link);
  if (index.is_none()) return;
  // A very short-lived link counts as a failed attempt. Otherwise two nodes with the same ID would displace
  // each other's links in a tight loop.
  const bool was_up = links(index).out_is_up && now - links(index).out_created >= kClusterTick;
  if (!links(index).out_has_answered) links(index).refused_at = now;
  links(index).out = {};
  if (std::exchange(links(index).out_is_up, false)) links(index).out_lost = now;
  // Start the failure detection timer as if a ping had been sent, because none can be sent without a link.
  if (!health(index).ping_pending()) health(index).ping_sent = now;
  // Reconnect immediately if the link was working. A failed attempt is retried on the next tick.
  if (was_up) open_link(index, now);
}

void Links::detect_hung_reconnect(NodeIndex index, MonoTime now) {
  NodeLinks& link = links(index);
  const bool is_reconnecting = !link.out.is_none() && !link.out_is_up && link.out_lost != MonoTime{};
  if (!is_reconnecting || !link.in.is_none()) return;
  if (now - std::max(link.out_created, health(index).data_received) >= kHungReconnect) link.refused_at = now;
}

std::vector<NodeIndex> Links::note_inbound_link_down(LinkId link) {
  std::erase_if(unknown_, [&](const UnknownPeer& caller) { return caller.link == link; });
  std::vector<NodeIndex> members;
  each_other([&](NodeIndex index) {
    if (links(index).in != link) return;
    set_in_link(index, {});
    members.push_back(index);
  });
  return members;
}

void Links::note_inbound_link(const Arrival& arrival) {
  const LinkId id = arrival.origin.link;
  if (!id.is_inbound() || arrival.sender == kSelf) return;
  if (arrival.sender.is_none()) return note_unknown_peer(arrival);
  auto& link = links(arrival.sender);
  if (link.in == id) return;
  // Close the sender's previous link. It must be half-open, or the sender would not have reconnected.
  if (!link.in.is_none()) outbox_.push(CloseLink{link.in});
  set_in_link(arrival.sender, id);
  link.in_created = arrival.now.mono;
  link.in_at = arrival.origin.local_ip;
  if (arrival.sender_is_settled) outbox_.push(TrustLink{id});
}

void Links::note_unknown_peer(const Arrival& arrival) {
  const LinkId link = arrival.origin.link;
  const auto known = std::find_if(unknown_.begin(), unknown_.end(),
                                  [&](const UnknownPeer& caller) { return caller.link == link; });
  if (known != unknown_.end()) {
    known->name = arrival.packet.sender;
    return;
  }
  if (unknown_.size() == kMaxUnknownPeers) unknown_.pop_front();
  unknown_.push_back({link, arrival.packet.sender, arrival.now.mono, std::string(arrival.origin.local_ip)});
}

// Adopts a link that the node opened before it was known. Waiting for its next ping could take seconds,
// during which its messages would be treated as coming from an unknown peer.
void Links::trust_inbound(NodeIndex index) {
  auto& link = links(index);
  const auto is_caller = [&](const UnknownPeer& caller) { return caller.name == topology_.node(index).id; };
  const auto newest = std::find_if(unknown_.rbegin(), unknown_.rend(), is_caller);
  if (link.in.is_none() && newest != unknown_.rend()) {
    link.in = newest->link;
    link.in_created = newest->since;
    link.in_at = newest->at;
  }
  std::erase_if(unknown_, is_caller);
  if (!link.in.is_none()) outbox_.push(TrustLink{link.in});
}

}  // namespace skein::member
