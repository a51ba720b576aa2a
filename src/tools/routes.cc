#include "routes.h"

#include <algorithm>

#include <fmt/format.h>

namespace skein {

Routes routes_to(const AnnouncedNode& node) {
  const auto& [address, hostname] = node;
  if (hostname.empty() || hostname == address.host) return {{address}};
  Routes routes{{{hostname, address.port}, address.host}};
  if (!address.host.empty()) routes.push_back({address, hostname});
  return routes;
}

std::vector<Routes> routes_to_replicas(const std::vector<ServerAddress>& connected,
                                       std::vector<AnnouncedNode> announced) {
  std::vector<Routes> all(connected.size());
  const auto pair_up = [&](const auto& matches) {
    for (std::size_t i = 0; i < connected.size(); ++i) {
      const auto is_match = [&](const AnnouncedNode& node) { return matches(node.address, connected[i]); };
      if (!all[i].empty() || std::ranges::count_if(announced, is_match) != 1) continue;
      const auto node = std::ranges::find_if(announced, is_match);
      if (!node->hostname.empty()) all[i] = routes_to(*node);
      if (all[i].empty() || !is_same_endpoint(node->address, connected[i]))
        all[i].push_back({connected[i], node->hostname});
      announced.erase(node);
    }
  };
  pair_up(is_same_endpoint);
  pair_up([](const ServerAddress& one, const ServerAddress& other) { return one.host == other.host; });
  // Behind NAT, the two lists have no address in common. If equally many remain, they are the same replicas.
  const bool are_same =
      std::ranges::count_if(all, [](const Routes& routes) { return routes.empty(); }) ==
          std::ssize(announced) &&
      std::ranges::none_of(announced, [](const AnnouncedNode& node) { return node.hostname.empty(); });
  for (std::size_t i = 0, next = 0; i < connected.size(); ++i) {
    if (!all[i].empty()) continue;
    if (are_same) {
      all[i] = routes_to(announced[next++]);
    } else {
      all[i].push_back({connected[i]});
    }
  }
  return all;
}

void RouteFinder::sort(Routes& routes) {
  const std::scoped_lock lock(mutex_);
  std::ranges::stable_partition(routes,
                                [&](const NodeRoute& route) { return !failed_.contains(route.address); });
}

void RouteFinder::note_success(const Routes& routes, std::size_t index) {
  const std::scoped_lock lock(mutex_);
  for (std::size_t i = 0; i < index; ++i) failed_.insert(routes[i].address);
  failed_.erase(routes[index].address);
}

// Only an announced host name or its IP address is reported. The address on the command line may be a load
// balancer, which is expected to lead to other nodes.
std::string RouteFinder::describe_failure(const NodeRoute& route, const Error& error) {
  if (route.alias.empty()) return {};
  return fmt::format(" (at {}:{}: {})", route.address.host, route.address.port, error.message());
}

}  // namespace skein
