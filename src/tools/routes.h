// The addresses at which a tool tries to reach a node, and their order.
#pragma once

#include <mutex>
#include <set>
#include <string>
#include <type_traits>
#include <vector>

#include <skein/base/result.h>
#include <skein/base/server_address.h>

namespace skein {

struct NodeRoute {
  ServerAddress address;
  std::string alias{};  // The node's other announced host, which its certificate may name instead.
};
using Routes = std::vector<NodeRoute>;

// A node as CLUSTER NODES lists it.
struct AnnouncedNode {
  ServerAddress address;
  std::string hostname{};
};

[[nodiscard]] inline bool is_same_endpoint(const ServerAddress& one, const ServerAddress& other) {
  return one.host == other.host && one.port == other.port;
}

// Returns the node's host name, if it has one, and then its IP address.
[[nodiscard]] Routes routes_to(const AnnouncedNode& node);

// Returns the routes to each replica in `connected`, which comes from the primary's INFO. That lists the
// addresses which the nodes use among themselves, so each is paired with one of the shard's `announced`
// replicas if possible.
[[nodiscard]] std::vector<Routes> routes_to_replicas(const std::vector<ServerAddress>& connected,
                                                     std::vector<AnnouncedNode> announced);

// Tries the routes to a node in turn. An address that has failed where a later one worked is tried last from
// then on, because each failure can cost a timeout. Threads can share this class.
class RouteFinder {
 public:
  // Returns the first successful result of `attempt`, which must check that it has reached the right node.
  // `routes` must not be empty.
  template <typename Attempt>
  std::invoke_result_t<Attempt, const NodeRoute&> try_each(Routes routes, const Attempt& attempt) {
    sort(routes);
    std::string earlier;
    for (std::size_t i = 0;; ++i) {
      auto outcome = attempt(routes.at(i));
      if (outcome) {
        note_success(routes, i);
        return outcome;
      }
      if (i + 1 == routes.size()) return Error(outcome.error().message() + earlier);
      earlier += describe_failure(routes[i], outcome.error());
    }
  }

 private:
  void sort(Routes& routes);
  void note_success(const Routes& routes, std::size_t index);
  [[nodiscard]] static std::string describe_failure(const NodeRoute& route, const Error& error);

  std::mutex mutex_;
  std::set<ServerAddress> failed_;
};

}  // namespace skein
