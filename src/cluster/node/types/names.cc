#include <skein/cluster/node/types/names.h>

#include <skein/cluster/bus/packet.h>

namespace skein {

std::string name_node(const Node& node) {
  if (!node.address.is_known()) return fmt::format("{} (address unknown)", node.id.view().substr(0, 8));
  return fmt::format("{}:{} ({})", node.address.ip, node.address.port, node.id.view().substr(0, 8));
}

std::string name_or_id(const Topology& topology, const NodeId& id) {
  const NodeIndex index = topology.find(id);
  return index.is_none() ? fmt::format("{:.8} (forgotten)", id.view()) : name_node(topology.node(index));
}

std::string describe_slots(const SlotBitmap& slots) {
  const SlotRuns runs(slots.wire());
  return doctor::list(runs.ranges(), [](const auto& range) {
    return range.first == range.second ? std::to_string(range.first.value)
                                       : fmt::format("{}-{}", range.first.value, range.second.value);
  });
}

}  // namespace skein
