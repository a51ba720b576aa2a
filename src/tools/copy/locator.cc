#include "locator.h"

#include <algorithm>

#include <skein/cluster/topology/slot_ranges.h>

#include "node_replies.h"

namespace skein::copy {

Result<void> Locator::list_members() {
  BlockingClient client;
  const auto lines = connect_and_list_nodes(client, login_, login_.address);
  if (!lines) return lines.error();
  const auto is_known = [&](const NodesLine& line) { return node_ids_.contains(line.shard.node_id); };
  if (!node_ids_.empty() && std::ranges::none_of(*lines, is_known))
    return Error("it belongs to another cluster or group than before");
  std::set<std::string> owned;
  for (const NodesLine& line : *lines) {
    owned.insert(format_slot_ranges(line.shard.slots));
    if (line.shard.node_id.empty()) continue;
    node_ids_.insert(line.shard.node_id);
    for (const NodeRoute& route : routes_to({line.shard.address, line.shard.hostname})) {
      if (!route.address.host.empty() && route.address.port != 0 &&
          std::ranges::none_of(addresses_, [&](const NodeRoute& known) {
            return is_same_endpoint(known.address, route.address);
          }))
        addresses_.push_back(route);
    }
  }
  std::string slots;
  for (const std::string& ranges : owned) slots += ranges + ' ';
  have_slots_moved_ = have_slots_moved_ || slots != slots_;
  slots_ = std::move(slots);
  return {};
}

std::optional<ServerAddress> Locator::find_successor(const NodeStatus& primary) {
  for (const ServerAddress& address : std::set(replicas_)) {
    if (std::ranges::find(primary.replicas, address) != primary.replicas.end()) continue;
    BlockingClient client;
    const auto connected = client.connect(login_, address);
    const auto info = connected ? client.call({"INFO", "replication"}) : connected.error();
    if (!info) {
      replicas_.erase(address);
    } else if (value_in_info(info->text, "role") == "master" &&
               value_in_info(info->text, "master_replid2") == primary.replication_id) {
      return address;
    }
  }
  return std::nullopt;
}

Result<std::vector<LiveShard>> Locator::find_shards() {
  Result<void> first_failure;
  for (std::size_t tried = 0; tried < addresses_.size(); ++tried) {
    login_.address = addresses_.front().address;
    login_.alias = addresses_.front().alias;
    const auto listed = list_members();
    auto shards = listed ? read_layout(login_) : listed.error().within(name_of({.address = login_.address}));
    if (shards) return shards;
    // The next attempt starts with another node, because this one may have an outdated view.
    std::rotate(addresses_.begin(), addresses_.begin() + 1, addresses_.end());
    if (listed) return shards;
    if (first_failure) first_failure = shards.error();
  }
  return first_failure.error();
}

}  // namespace skein::copy
