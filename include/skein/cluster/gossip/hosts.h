// Groups nodes into failure domains, called hosts, for failback and CLUSTER DOCTOR.
#pragma once

#include <string_view>

#include <skein/cluster/gossip/health.h>
#include <skein/cluster/topology/topology.h>

namespace skein {

// A host is an availability zone if every live member has one and they are not all the same. Otherwise it is
// an address, so that one machine does not count as two hosts while zones are being configured.
class HostNames {
 public:
  // Both tables must outlive this object and the names that it returns, unchanged.
  HostNames(const Topology& topology, const HealthTable& health);

  [[nodiscard]] std::string_view of(NodeIndex index) const;

 private:
  const Topology& topology_;
  const HealthTable& health_;
  bool uses_zones_ = false;
};

}  // namespace skein
