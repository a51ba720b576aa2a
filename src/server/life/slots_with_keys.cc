#include "slots_with_keys.h"

#include <fmt/format.h>

#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/log/log.h>

namespace skein {

Result<void> claim_slots_with_keys(ClusterRunner& cluster, const Keyspace& keyspace, Now now, Log& log) {
  if (cluster.is_replica() || cluster.node().settings().is_group()) return {};
  for (int i = 1; i < keyspace.count(); ++i) {
    if (keyspace.db(i).size() > 0) {
      return Error("You can't have keys in a DB different than DB 0 when in Cluster mode. Exiting.");
    }
  }
  ClusterNode& node = cluster.node();
  bool claimed = false;
  for (std::size_t i = 0; i < kSlotCount; ++i) {
    const Slot slot{static_cast<std::uint16_t>(i)};
    const Topology& topology = node.topology();
    if (keyspace.db(0).count_in_slot(slot) == 0 || topology.owner(slot) == kSelf) continue;
    if (!topology.importing_from(slot).is_none() || node.migrator().slot_access().hidden.has(slot)) continue;
    const std::string number = std::to_string(i);
    const NodeIndex owner = topology.owner(slot);
    Result<void> done;
    if (owner.is_none()) {
      log.warning(fmt::format("I have keys for unassigned slot {}. Taking responsibility for it.", i));
      const std::string_view slots[] = {number};
      done = node.commands.add_slots(slots, now);
    } else {
      log.warning(
          fmt::format("I have keys for slot {}, but the slot is assigned to another node. Setting it to "
                      "importing state.",
                      i));
      const std::string id(topology.node(owner).id.view());
      const std::string_view words[] = {number, "importing", id};
      done = node.commands.set_slot(words, now);
    }
    if (!done) log.warning(done.error().message());
    claimed = true;
  }
  if (claimed) cluster.carry_out_effects(true);
  return {};
}

}  // namespace skein
