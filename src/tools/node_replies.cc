#include "node_replies.h"

#include <skein/base/host_text.h>
#include <skein/base/text.h>
#include <skein/cluster/topology/slot_ranges.h>

namespace skein {

Result<std::vector<NodesLine>> parse_cluster_nodes(std::string_view text) {
  std::vector<NodesLine> lines;
  while (!text.empty()) {
    std::string_view line = take_until('\n', text);
    NodesLine& node = lines.emplace_back();
    node.shard.node_id = take_until(' ', line);
    std::string_view endpoints = take_until(' ', line);
    const std::string_view address = take_until('@', endpoints);
    const std::uint64_t bus_port = parse_uint64(take_until(',', endpoints)).value_or(0);
    if (const std::string_view hostname = take_until(',', endpoints);
        is_host_text(hostname) && !hostname.contains('='))
      node.shard.hostname = hostname;
    const std::size_t colon = address.rfind(':');
    const auto port =
        colon == std::string_view::npos ? std::nullopt : parse_uint64(address.substr(colon + 1));
    if (!port || *port > UINT16_MAX) return Error("the reply to CLUSTER NODES is invalid");
    node.shard.address = {std::string(address.substr(0, colon)), static_cast<std::uint16_t>(*port),
                          static_cast<std::uint16_t>(bus_port)};
    node.flags = take_until(' ', line);
    node.primary = take_until(' ', line);
    take_until(' ', line);  // The ping time.
    take_until(' ', line);  // The pong time.
    node.shard.config_epoch = take_until(' ', line);
    take_until(' ', line);  // The link state.
    node.shard.has_open_slots = line.find('[') != std::string_view::npos;
    const auto slots = parse_slot_ranges(take_until('[', line), ' ');
    if (!slots) return Error("the reply to CLUSTER NODES is invalid");
    node.shard.slots = *slots;
  }
  return lines;
}

std::string value_in_info(std::string_view info, std::string_view field) {
  while (!info.empty()) {
    std::string_view line = take_until('\n', info);
    if (take_until(':', line) == field) return std::string(take_until('\r', line));
  }
  return {};
}

std::string_view find_property(std::string_view list, std::string_view name) {
  while (!list.empty()) {
    std::string_view pair = take_until(',', list);
    if (take_until('=', pair) == name) return pair;
  }
  return {};
}

std::vector<ServerAddress> parse_replicas(std::string_view info) {
  std::vector<ServerAddress> replicas;
  while (!info.empty()) {
    std::string_view line = take_until('\n', info);
    if (!take_until(':', line).starts_with("slave")) continue;
    const std::uint64_t port = parse_uint64(find_property(line, "port")).value_or(0);
    if (port > 0 && port <= UINT16_MAX)
      replicas.push_back({std::string(find_property(line, "ip")), static_cast<std::uint16_t>(port)});
  }
  return replicas;
}

}  // namespace skein
