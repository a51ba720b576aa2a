#include <skein/cluster/gossip/hosts.h>

namespace skein {

HostNames::HostNames(const Topology& topology, const HealthTable& health)
    : topology_(topology), health_(health) {
  bool all_have_one = true;
  bool differ = false;
  topology.for_each_node([&](NodeIndex index, const Node& node) {
    if (node.has_failed() || node.in_handshake() || health.at(index).hearsay) return;
    if (node.is_suspected() && health.at(index).data_received == MonoTime{}) return;  // Its zone is unknown.
    all_have_one = all_have_one && !health.announced(index).zone.empty();
    differ = differ || health.announced(index).zone != health.announced(kSelf).zone;
  });
  uses_zones_ = all_have_one && differ;
}

std::string_view HostNames::of(NodeIndex index) const {
  const Announcement& announced = health_.announced(index);
  if (!announced.host.empty()) return announced.host;
  if (uses_zones_) return announced.zone;
  const NodeHealth& heard = health_.at(index);
  // Behind source NAT the node table has the gateway's address for every node, so use the address that last
  // answered.
  if (heard.unverified_source && !heard.answered_at.empty()) return heard.answered_at;
  return topology_.node(index).address.ip;
}

std::string_view HostNames::zone_of(NodeIndex index) const {
  return uses_zones_ ? health_.announced(index).zone : std::string_view{};
}

std::vector<Location> HostNames::locations() const {
  std::vector<Location> all(topology_.index_limit());
  topology_.for_each_node([&](NodeIndex index, const Node& /*node*/) {
    all[index.value] = {std::string(of(index)), std::string(zone_of(index))};
  });
  return all;
}

}  // namespace skein
