#include <algorithm>
#include <utility>

#include "members/links.h"
#include "members/own_address.h"
#include "members/rows.h"

namespace skein::member {

namespace {

// As many callers as there may be links of strangers.
constexpr std::size_t kMostCallers = 128;

bool has_address(const Node& node) {
  return !node.flags.has(NodeFlag::kNoAddress) && !node.address.ip.empty() && node.address.bus_port != 0;
}

}  // namespace

bool is_reachable_candidate(const Knowledge& shared, NodeIndex replica) {
  const NodeLinks& link = shared.links[replica.value];
  const Topology& topology = shared.topology();
  const NodeIndex primary = topology.node(replica).primary;
  if (!link.sends_inbound() || primary.is_none()) return link.can_send();
  return std::ranges::none_of(topology.replicas_of(primary), [&](NodeIndex sibling) {
    return shared.links[sibling.value].accepts_connections() &&
           !topology.node(sibling).flags.has_any(NodeFlag::kPfail | NodeFlag::kFail | NodeFlag::kNoFailover);
  });
}

bool Links::open_link(NodeIndex index, MonoTime now) {
  const Node& node = topology_.node(index);
  if (index == kSelf || !links(index).out.is_none() || !has_address(node)) return false;
  // A node that is told to meet itself may find that out by asking.
  if (!node.in_handshake() && uses_.own_address.is_own_place(node.address)) {
    lose_address(index, now);
    return false;
  }
  auto& link = links(index);
  link.out = new_link(index);
  link.out_is_up = false;
  link.out_created = now;
  // Silence counts from here: an attempt that is never answered reports neither success nor
  // failure, and a member that starts while it is cut off would suspect nobody.
  if (!health(index).ping_pending()) health(index).ping_sent = now;
  outbox_.push(OpenLink{link.out, node.id, node.address.ip, node.address.bus_port});
  return true;
}

// The number carries the index, so that an event finds its node without a table.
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
  // Two nodes with one id push each other's links off as fast as these come up.
  const bool was_up = links(index).out_is_up && now - links(index).out_created >= kClusterTick;
  links(index).out = {};
  if (std::exchange(links(index).out_is_up, false)) links(index).out_lost = now;
  // Without a link no ping can be sent, and without a ping no silence be measured.
  if (!health(index).ping_pending()) health(index).ping_sent = now;
  // A link that could not even be opened is tried again with the next tick.
  if (was_up) open_link(index, now);
}

std::vector<NodeIndex> Links::note_inbound_link_down(LinkId link) {
  std::erase_if(callers_, [&](const Caller& caller) { return caller.link == link; });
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
  if (arrival.sender.is_none()) return note_caller(arrival);
  auto& link = links(arrival.sender);
  if (link.in == id) return;
  // The sender's older link is half open: the node would not have made another otherwise.
  if (!link.in.is_none()) outbox_.push(CloseLink{link.in});
  set_in_link(arrival.sender, id);
  link.in_created = arrival.now.mono;
  link.in_at = arrival.origin.local_ip;
  if (arrival.sender_is_settled) outbox_.push(TrustLink{id});
}

void Links::note_caller(const Arrival& arrival) {
  const LinkId link = arrival.origin.link;
  const auto known = std::find_if(callers_.begin(), callers_.end(),
                                  [&](const Caller& caller) { return caller.link == link; });
  if (known != callers_.end()) {
    known->name = arrival.packet.sender;
    return;
  }
  if (callers_.size() == kMostCallers) callers_.pop_front();
  callers_.push_back({link, arrival.packet.sender, arrival.now.mono, std::string(arrival.origin.local_ip)});
}

// The caller need not call again: that may take seconds, and until then its messages would be a stranger's.
void Links::trust_caller(NodeIndex index) {
  auto& link = links(index);
  const auto is_caller = [&](const Caller& caller) { return caller.name == topology_.node(index).id; };
  const auto newest = std::find_if(callers_.rbegin(), callers_.rend(), is_caller);
  if (link.in.is_none() && newest != callers_.rend()) {
    link.in = newest->link;
    link.in_created = newest->since;
    link.in_at = newest->at;
  }
  std::erase_if(callers_, is_caller);
  if (!link.in.is_none()) outbox_.push(TrustLink{link.in});
}

}  // namespace skein::member
