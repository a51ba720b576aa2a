// A handshake starts with CLUSTER MEET, or with a MEET packet from an unknown peer. Nodes learned from gossip
// are limited in number and rate, because each uses a table entry and a connection.
#include <fmt/format.h>

#include <algorithm>

#include <skein/base/host_text.h>
#include <skein/cluster/gossip/judgement.h>

#include "links/heartbeats.h"
#include "links/links.h"
#include "links/unverified_nodes.h"
#include "members/addresses.h"
#include "members/discovery.h"
#include "members/handshake_places.h"
#include "members/removal.h"
#include "state/bans.h"
#include "state/decisions.h"
#include "state/node_editor.h"

namespace skein::member {

namespace {

// A handshake expires after the node timeout, but no sooner than this, to allow for a slow first reply.
constexpr milliseconds kMinHandshake{1000};
constexpr int kMaxMeets = 8;
// After a handshake, the new node is sent gossip about at most this many cluster members. It learns of the
// others from heartbeats.
constexpr std::size_t kMaxIntroduced = 64;

// At most this many nodes known only from gossip can await verification at a time.
constexpr std::size_t kMaxUnverified = 64;
// An unverified node gets at least this long to answer, like a handshake, before it can be evicted for
// another.
constexpr milliseconds kMinVerifyTime{1000};
// An unverified node is removed if gossip has not mentioned it for this many node timeouts.
constexpr int kLifetimes = 10;
constexpr milliseconds kMinLifetime{60000};

}  // namespace

bool Discovery::is_handshake_under_way(const NodeAddress& address) const {
  bool found = false;
  topology_.for_each_node([&](NodeIndex, const Node& node) {
    found = found || (node.in_handshake() && node.address.ip == address.ip &&
                      node.address.bus_port == address.bus_port);
  });
  return found;
}

void Discovery::meet(const NodeAddress& address, MonoTime now) {
  if (is_handshake_under_way(address)) return;
  Node node;
  node.address = address;
  node.id = *NodeId::parse(random_.hex(NodeId::kSize));
  node.flags = NodeFlag::kHandshake | NodeFlag::kMeet;
  if (const auto index = uses_.rows.add(std::move(node), now)) uses_.bus_links.open_link(*index, now);
}

// Connects back to the sender immediately, because pending handshakes are limited and a newer one may evict
// this one.
void Discovery::start_handshake_with_sender(const Arrival& arrival) {
  Node node;
  node.address = arrival.sender_address(settings_);
  if (!is_host(node.address.ip) || is_handshake_under_way(node.address)) return;
  auto origin = handshake_origin(arrival.origin.remote_ip, node.address.ip);
  if (const auto oldest = uses_.places.choose_to_end(origin)) uses_.removal.remove_node(*oldest);
  node.id = *NodeId::parse(random_.hex(NodeId::kSize));
  node.flags = NodeFlag::kHandshake;
  const auto index = uses_.rows.add(std::move(node), arrival.now.mono);
  if (!index) return;
  uses_.places.add(*index, std::move(origin));
  uses_.bus_links.open_link(*index, arrival.now.mono);
}

bool Discovery::finish_handshake(Arrival& arrival) {
  const NodeIndex met = arrival.link_node;
  uses_.places.remove(met);
  // The node's own reply replaces any unverified entry that gossip created for it.
  if (!arrival.sender.is_none() && health(arrival.sender).hearsay) {
    uses_.removal.remove_node(arrival.sender);
    arrival.sender = kNoNode;
  }
  if (!arrival.sender.is_none()) {
    log(EventLevel::kVerbose,
        fmt::format("Handshake: we already know node {}, updating the address if needed.",
                    arrival.packet.sender.view()));
    if (arrival.sender_is_settled)
      uses_.addresses.adopt_address(arrival.sender, arrival.sender_address(settings_), arrival.now.mono);
    uses_.removal.remove_node(met);
    return false;
  }
  uses_.rows.finish_handshake(met, arrival.packet);
  // An explicit MEET lifts the ban from an earlier CLUSTER FORGET.
  uses_.bans.erase(arrival.packet.sender);
  health(met).data_received = arrival.now.mono;
  uses_.bus_links.trust_inbound(met);
  log(EventLevel::kDebug, fmt::format("Handshake with node {} completed.", arrival.packet.sender.view()));
  introduce_members_to(met, arrival.now);
  save_lazily();
  return true;
}

void Discovery::expire_handshake(NodeIndex index, MonoTime now) {
  const milliseconds limit = std::max(settings_.node_timeout, kMinHandshake);
  if (now - health(index).added <= limit) return;
  uses_.decisions.note_lost_handshake(index, uses_.places.has(index), now);
  uses_.removal.remove_node(index);
}

// A Skein node answers every MEET, but drops its side of the handshake if too many are pending. A member that
// has ever shown that it knows this node gets no further MEET, because that could undo a CLUSTER FORGET.
void Discovery::repeat_meet(NodeIndex index, Now now) {
  NodeLinks& link = links(index);
  const NodeHealth& heard = health(index);
  const bool knows_this_node = link.in_created != MonoTime{} || !announced(index).shard.is_none();
  const auto periods = (now.mono - heard.added) / std::max(settings_.node_timeout, kMinHandshake);
  if (!conditions_.was_heard(index) && periods < kMaxMeets) return;
  if (knows_this_node || !announced(index).is_skein() || periods >= kMaxMeets) {
    link.meets_sent = 0;
  } else if (periods >= link.meets_sent && link.out_is_up) {
    ++link.meets_sent;
    uses_.heartbeats.send_heartbeat(MessageType::kMeet, link.out, index, now);
  }
}

void Discovery::introduce_members_to(NodeIndex newcomer, Now now) {
  std::vector<NodeIndex> members;
  each_other([&](NodeIndex index) {
    const Node& node = topology_.node(index);
    if (index == newcomer || node.is_suspected() || members.size() == kMaxIntroduced) return;
    if (is_worth_telling(node, health(index), !links(index).out.is_none())) members.push_back(index);
  });
  if (!members.empty()) uses_.heartbeats.send_gossip(MessageType::kPong, newcomer, members, now);
}

bool Discovery::on_gossip_about_unknown(const Arrival& arrival, const GossipEntry& entry) {
  if (entry.flags.has_any(NodeFlag::kNoAddress | NodeFlag::kHandshake) || entry.ip.empty() ||
      entry.bus_port == 0) {
    return true;
  }
  const bool primary = entry.flags.has(NodeFlag::kPrimary);
  const bool replica = entry.flags.has(NodeFlag::kReplica);
  if (entry.id.is_none() || (primary && replica) || uses_.bans.has(entry.id, arrival.now.mono)) return true;
  Node node;
  node.id = entry.id;
  node.address = {std::string(entry.ip), entry.port, entry.other_port, entry.bus_port, settings_.tls_cluster};
  // Failure flags are not copied from gossip. This node detects a failure itself or learns of it from a FAIL
  // message.
  if (primary) node.flags.set(NodeFlag::kPrimary);
  if (replica) node.flags.set(NodeFlag::kReplica);
  if (entry.flags.has(NodeFlag::kNoFailover)) node.flags.set(NodeFlag::kNoFailover);
  return add_unverified(std::move(node), arrival.now.mono);
}

bool Discovery::add_unverified(Node node, MonoTime now) {
  const bool is_full = uses_.unverified.count() >= kMaxUnverified;
  const NodeIndex dropped = is_full ? choose_node_to_evict(now) : kNoNode;
  if ((is_full && dropped.is_none()) || !hearsay_rate_.take(now)) return false;
  if (is_full) uses_.removal.remove_node(dropped);
  const auto index = uses_.rows.add(std::move(node), now);
  if (!index) return false;
  uses_.bans.erase(topology_.node(*index).id);
  uses_.unverified.mark_unverified(*index, now);
  uses_.bus_links.open_link(*index, now);
  return true;
}

// Returns the oldest removable unverified node that has not answered in time, or kNoNode.
NodeIndex Discovery::choose_node_to_evict(MonoTime now) const {
  const milliseconds timeout = std::max(settings_.node_timeout, kMinVerifyTime);
  NodeIndex oldest = kNoNode;
  topology_.for_each_node([&](NodeIndex index, const Node&) {
    const NodeHealth& heard = health_.at(index);
    if (!uses_.unverified.is_evictable(index) || now - heard.added <= timeout) return;
    if (oldest.is_none() || heard.added < health_.at(oldest).added) oldest = index;
  });
  return oldest;
}

void Discovery::expire_unverified(NodeIndex index, MonoTime now) {
  // The new nodes of a cache always hear of their lost predecessors, and would report them as unreachable.
  const auto lifetime = settings_.replaces_by_hostname
                            ? 2 * settings_.node_timeout
                            : std::max(kLifetimes * settings_.node_timeout, kMinLifetime);
  if (uses_.unverified.is_evictable(index) && now - health(index).named_at > lifetime)
    uses_.removal.remove_node(index);
}

}  // namespace skein::member
