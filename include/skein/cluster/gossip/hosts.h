// Determines the host and the zone of each node, for placement, CLUSTER DOCTOR and the dashboard.
#pragma once

#include <string_view>
#include <vector>

#include <skein/cluster/gossip/health.h>
#include <skein/cluster/topology/placement.h>
#include <skein/cluster/topology/topology.h>

namespace skein {

// Zones count only if every live node has one and at least two differ, so that one machine does not count as
// two while zones are being configured.
class HostNames {
 public:
  // `topology` and `health` must stay alive and unchanged while this object, or a name that it has returned,
  // is in use.
  HostNames(const Topology& topology, const HealthTable& health);

  // Returns the node's host: its `cluster-host-name`, or else its zone, or else its IP address.
  [[nodiscard]] std::string_view of(NodeIndex index) const;
  // Returns an empty string if zones do not count.
  [[nodiscard]] std::string_view zone_of(NodeIndex index) const;
  // Returns the node's largest failure domain: its zone, or else its host.
  [[nodiscard]] std::string_view domain_of(NodeIndex index) const {
    return uses_zones_ ? zone_of(index) : of(index);
  }
  // Returns the host and zone of every node, by NodeIndex.
  [[nodiscard]] std::vector<Location> locations() const;

 private:
  const Topology& topology_;
  const HealthTable& health_;
  bool uses_zones_ = false;
};

}  // namespace skein
