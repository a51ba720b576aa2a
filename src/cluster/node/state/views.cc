// The member's views of itself and the cluster.
#include <algorithm>

#include "views.h"

#include "types/node_lines.h"

#include <skein/base/concat.h>

namespace skein::member {

LineFacts Views::line_facts(NodeIndex index, Now now) const {
  const NodeHealth& heard = health_.at(index);
  return {.ping_sent = wall_time(heard.ping_sent, now),
          .pong_received = wall_time(heard.pong_received, now),
          .connected = index == kSelf || !links(index).out.is_none()};
}

std::string Views::nodes_text(Now now, ClientLink client) const {
  return format_node_lines(topology_, [&](NodeIndex index) { return line_facts(index, now); }, client);
}

ReplOffset Views::shown_offset(NodeIndex index) const {
  return index == kSelf ? data_.offset : health_.at(index).offset;
}

// Clients connect to what SLOTS and SHARDS list. This node itself is where they are already.
bool Views::is_shown(NodeIndex index) const {
  return index == kSelf || topology_.node(index).address.is_known();
}

SlotsNode Views::slots_node(NodeIndex index, ClientLink client) const {
  const Node& node = topology_.node(index);
  const EndpointType type = settings_.endpoint_type;
  const NodeAddress address = node.address_for(client);
  SlotsNode shown{.port = address.port_for(port_kind(client.uses_tls)), .id = node.id};
  if (type != EndpointType::kUnknownEndpoint) shown.endpoint = preferred_endpoint(node, type, client);
  if (type != EndpointType::kIp) shown.metadata.emplace_back("ip", address.ip);
  if (type != EndpointType::kHostname && !node.hostname.empty())
    shown.metadata.emplace_back("hostname", node.hostname);
  if (const std::string& zone = announced(index).zone; !zone.empty())
    shown.metadata.emplace_back("availability-zone", zone);
  return shown;
}

std::vector<SlotsEntry> Views::slots_view(ClientLink client) const {
  // Replicas that a client can read from, by their primary.
  std::vector<std::vector<NodeIndex>> replicas(topology_.index_limit());
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (!node.is_replica() || node.primary.is_none() || node.has_failed() || !is_shown(index)) return;
    if (shown_offset(index) > DataStatus::kUnknownOffset) replicas[node.primary.value].push_back(index);
  });

  std::vector<SlotsEntry> entries;
  for (const auto& [first, last, owner] : topology_.owned_ranges()) {
    if (!is_shown(owner)) continue;
    SlotsEntry entry{.first = first, .last = last};
    entry.nodes.push_back(slots_node(owner, client));
    for (const NodeIndex replica : replicas[owner.value]) entry.nodes.push_back(slots_node(replica, client));
    entries.push_back(std::move(entry));
  }
  return entries;
}

// This must cover everything that the two functions above read.
std::string Views::slots_view_version() const {
  std::string version = concat({topology_.revision(), " ", static_cast<int>(settings_.endpoint_type)});
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (node.is_replica()) version += shown_offset(index) > DataStatus::kUnknownOffset ? 'y' : 'n';
    if (const std::string& zone = announced(index).zone; !zone.empty())
      append_all(version, {"+", index.value, ":", zone.size(), ":", zone});
  });
  return version;
}

ShardNode Views::shard_node(NodeIndex index, ClientLink client) const {
  const Node& node = topology_.node(index);
  ShardNode shown;
  shown.id = node.id;
  const NodeAddress address = node.address_for(client);
  shown.port = address.port_of(PortKind::kPlain);
  shown.tls_port = address.port_of(PortKind::kTls);
  shown.ip = address.ip;
  if (settings_.endpoint_type != EndpointType::kUnknownEndpoint) {
    shown.endpoint = preferred_endpoint(node, settings_.endpoint_type, client);
  }
  shown.hostname = node.hostname;
  shown.is_primary = node.is_primary();
  shown.offset = shown_offset(index);
  if (node.has_failed()) {
    shown.health = ShardHealth::kFailed;
  } else if (node.is_replica() && shown.offset <= DataStatus::kUnknownOffset) {
    shown.health = ShardHealth::kLoading;
  }
  return shown;
}

std::vector<Shard> Views::shards_view(ClientLink client) const {
  auto ranges = all_slot_ranges(topology_);
  std::vector<Shard> shards;
  shards.reserve(topology_.voter_count());
  std::vector<std::size_t> shard_of(topology_.index_limit());
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (!node.is_primary()) return;  // nor one that was only met
    shard_of[index.value] = shards.size();
    shards.push_back({std::move(ranges[index.value]), {}});
    if (is_shown(index)) shards.back().nodes.push_back(shard_node(index, client));
  });
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (!node.is_replica() || node.primary.is_none() || !topology_.node(node.primary).is_primary()) return;
    if (!is_shown(index)) return;
    shards[shard_of[node.primary.value]].nodes.push_back(shard_node(index, client));
  });
  std::erase_if(shards, [](const Shard& shard) { return shard.nodes.empty(); });
  return shards;
}

std::vector<LinkView> Views::links_view(Now now) const {
  std::vector<LinkView> views;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    const NodeLinks& link = links(index);
    if (!link.out.is_none()) {
      views.push_back({link.out, true, node.id, wall_time(link.out_created, now), link.out_is_up});
    }
    if (!link.in.is_none()) views.push_back({link.in, false, node.id, wall_time(link.in_created, now), true});
  });
  return views;
}

ClusterInfo Views::info() const {
  ClusterInfo info;
  info.state = shared_.state;
  topology_.for_each_node([&](NodeIndex, const Node& node) {
    ++info.known_nodes;
    if (node.is_voter()) ++info.size;
    info.slots_assigned += node.slot_count;
    if (node.has_failed()) {
      info.slots_fail += node.slot_count;
    } else if (node.is_suspected()) {
      info.slots_pfail += node.slot_count;
    } else {
      info.slots_ok += node.slot_count;
    }
  });
  info.current_epoch = voter_.current_epoch;
  const Node& node = self();
  info.my_epoch = node.is_replica() && !node.primary.is_none() ? topology_.node(node.primary).config_epoch
                                                               : node.config_epoch;
  info.messages = outbox_.counts();
  return info;
}

}  // namespace skein::member
