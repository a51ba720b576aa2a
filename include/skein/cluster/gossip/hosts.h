// Groups nodes into failure domains, called hosts, for failback and CLUSTER DOCTOR.
#pragma once

#include <string_view>

#include <skein/cluster/gossip/health.h>
#include <skein/cluster/topology/topology.h>

namespace skein {

// Nodes are grouped by availability zone if every live node has a zone and there are at least two zones.
// Otherwise all nodes are grouped by IP address, so that one machine does not count as two hosts while zones
// are being configured.
class HostNames {
 public:
  // `topology` and `health` must stay alive and unchanged while this object, or a name that it has returned,
  // is in use.
  HostNames(const Topology& topology, const HealthTable& health);

  [[nodiscard]] std::string_view of(NodeIndex index) const;

 private:
  const Topology& topology_;
  const HealthTable& health_;
  bool uses_zones_ = false;
};

}  // namespace skein
