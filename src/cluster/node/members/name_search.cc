#include <algorithm>
#include <memory>
#include <utility>

#include <skein/cluster/node/links/twin_probe.h>

#include "links/links.h"
#include "members/addresses.h"
#include "members/name_search.h"

namespace skein::member {

namespace {

constexpr seconds kSilentFor{1};
// Searches are rate-limited because each one makes a DNS query.
constexpr seconds kSearchEvery{2};
constexpr std::size_t kMaxSearches = 16;
// The timeout allows for the five seconds that the resolver waits for an unresponsive DNS server.
constexpr seconds kSearchTimeout{10};

}  // namespace

void NameSearch::on_tick(MonoTime now) {
  std::erase_if(searches_, [&](const Search& search) {
    if (now - search.begun < kSearchTimeout) return false;
    outbox_.push(CloseLink{search.link});
    return true;
  });
  const std::size_t places = topology_.index_limit();
  for (std::size_t i = 0; i < places && searches_.size() < kMaxSearches; ++i) {
    const NodeIndex index{static_cast<std::uint16_t>(next_++ % places)};
    if (index != kSelf && topology_.contains(index) && is_missing(index, now)) begin(index, now);
  }
}

bool NameSearch::is_missing(NodeIndex index, MonoTime now) const {
  const Node& node = topology_.node(index);
  if (node.hostname.empty() || node.hostname == node.address.ip || links(index).out_is_up) return false;
  const NodeHealth& heard = health_.at(index);
  if (!heard.ping_pending() || now - heard.ping_sent < kSilentFor) return false;
  if (links(index).searched != MonoTime{} && now - links(index).searched < kSearchEvery) return false;
  return std::none_of(searches_.begin(), searches_.end(),
                      [&](const Search& one) { return one.wanted == node.id; });
}

void NameSearch::begin(NodeIndex index, MonoTime now) {
  const Node& node = topology_.node(index);
  // Clearing a node's address also clears its ports. Fall back to its previous bus port, then to our own,
  // because nodes with host names usually share the same ports.
  std::uint16_t port = node.address.bus_port;
  if (port == 0) port = links(index).not_at.bus_port;
  if (port == 0) port = self().address.bus_port;
  links(index).searched = now;
  searches_.push_back({uses_.bus_links.new_link(index), node.id, now});
  outbox_.push(OpenLink{searches_.back().link, node.id, node.hostname, port});
}

void NameSearch::on_link_up(LinkId link) {
  if (std::none_of(searches_.begin(), searches_.end(), [&](const Search& one) { return one.link == link; }))
    return;
  // Send the PING under a random ID. The name may resolve to another cluster node, which would close our
  // existing link if it saw our ID on a new one.
  auto bytes = std::make_shared<const std::string>(encode_ping_of_nobody(random_, settings_));
  outbox_.push(SendPacket{link, MessageType::kPing, std::move(bytes)});
}

void NameSearch::on_link_down(LinkId link) {
  std::erase_if(searches_, [&](const Search& one) { return one.link == link; });
}

// Uses the reply only if it comes from the expected node ID, and only to update its address, because the name
// may now resolve to a node of another cluster.
void NameSearch::on_packet(const Arrival& arrival) {
  const auto search = std::find_if(searches_.begin(), searches_.end(),
                                   [&](const Search& one) { return one.link == arrival.origin.link; });
  if (search == searches_.end()) return;
  const bool is_found = arrival.packet.sender == search->wanted && !arrival.sender.is_none();
  outbox_.push(CloseLink{search->link});
  searches_.erase(search);
  if (is_found && !links(arrival.sender).out_is_up)
    uses_.addresses.adopt_address(arrival.sender, arrival.sender_address(settings_), arrival.now.mono);
}

}  // namespace skein::member
