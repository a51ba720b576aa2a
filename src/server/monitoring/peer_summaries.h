// Fetches CLUSTER SUMMARY from the other nodes while a browser polls the dashboard, so that the browser needs
// to reach only one node.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include <asio/io_context.hpp>

#include <skein/base/ids.h>
#include <skein/base/time.h>

#include "resharding/node_client.h"

namespace skein {

class PeerSummaries {
 public:
  struct Peer {
    std::string summary;  // This is valid JSON, or empty if the node has never answered.
    MonoTime received_at{};
    std::string problem;  // Why the last request failed, if it did.
    std::optional<MonoTime> asked_at;
    bool is_waiting = false;
    std::unique_ptr<NodeClient> client;
  };

  PeerSummaries(asio::io_context& loop, const Settings& settings) : loop_(loop), settings_(settings) {}

  // Returns the interval between requests to one node. It grows with the cluster, to limit the total to 50
  // requests per second.
  [[nodiscard]] static milliseconds interval_for(std::size_t nodes);

  // Sends the requests that are due. Their replies are available to later calls of `find`.
  void refresh(const ClusterNode& node, MonoTime now);
  // Closes all connections if `refresh` has not been called for a while.
  void drop_if_idle(MonoTime now);
  [[nodiscard]] const Peer* find(const NodeId& id) const;

 private:
  void ask(const ClusterNode& self, const Node& node, Peer& peer, MonoTime now);

  asio::io_context& loop_;
  const Settings& settings_;
  MonoTime refreshed_at_{};
  std::map<NodeId, Peer> peers_;
};

}  // namespace skein
