#include <skein/cluster/gossip/hosts.h>

namespace skein {

HostNames::HostNames(const Topology& topology, const HealthTable& health)
    : topology_(topology), health_(health) {
  bool all_have_one = true;
  bool differ = false;
  topology.for_each_node([&](NodeIndex index, const Node& node) {
    if (node.has_failed() || node.in_handshake() || health.at(index).hearsay) return;
    all_have_one = all_have_one && !health.at(index).zone.empty();
    differ = differ || health.at(index).zone != health.at(kSelf).zone;
  });
  uses_zones_ = all_have_one && differ;
}

}  // namespace skein
