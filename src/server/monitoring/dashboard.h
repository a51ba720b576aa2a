// Builds the JSON that the dashboard shows. dashboard/model.js declares its types.
#pragma once

#include <string>
#include <vector>

#include <skein/doctor/finding.h>

#include "peer_summaries.h"

namespace skein {

class Keyspace;
class NodeHistory;
class Services;
class ServiceStatus;

[[nodiscard]] std::string shown_address(const Node& node);

class Dashboard {
 public:
  struct Parts {
    asio::io_context& loop;
    const Services& services;
    const Keyspace& keyspace;
    const NodeHistory& history;
    const ServiceStatus& status;
  };
  explicit Dashboard(Parts parts);

  // Returns the body of /status.json, using the cached summaries of the other nodes. Also requests fresh
  // summaries for a later call.
  [[nodiscard]] std::string status();
  // Returns the reply to CLUSTER SUMMARY.
  [[nodiscard]] std::string own_summary() const;
  [[nodiscard]] std::vector<Diagnosis> own_findings(Now now) const;
  void drop_idle_connections(MonoTime now) { peers_.drop_if_idle(now); }

 private:
  [[nodiscard]] std::string cluster_nodes(Now now) const;

  Parts parts_;
  PeerSummaries peers_;
};

}  // namespace skein
