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
  constexpr std::size_t kLoggedSlots = 100;
  std::vector<std::string> unassigned;
  bool claimed = false;
  for (std::size_t i = 0; i < kSlotCount; ++i) {
    const Slot slot{static_cast<std::uint16_t>(i)};
    const Topology& topology = node.topology();
    if (keyspace.db(0).count_in_slot(slot) == 0 || topology.owner(slot) == kSelf) continue;
    if (!topology.importing_from(slot).is_none() || node.migrator().slot_access().hidden.has(slot)) continue;
    const std::string number = std::to_string(i);
    const NodeIndex owner = topology.owner(slot);
    claimed = true;
    if (owner.is_none()) {
      if (unassigned.size() < kLoggedSlots)
        log.warning(fmt::format("I have keys for unassigned slot {}. Taking responsibility for it.", i));
      unassigned.push_back(number);
      continue;
    }
    log.warning(
        fmt::format("I have keys for slot {}, but the slot is assigned to another node. Setting it to "
                    "importing state.",
                    i));
    const std::string id(topology.node(owner).id.view());
    const std::string_view words[] = {number, "importing", id};
    if (const auto done = node.commands.set_slot(words, now); !done) log.warning(done.error().message());
  }
  if (unassigned.size() > kLoggedSlots) {
    log.warning(fmt::format("I have keys for {} more unassigned slots. Taking responsibility for them.",
                            unassigned.size() - kLoggedSlots));
  }
  if (!unassigned.empty()) {
    const std::vector<std::string_view> slots(unassigned.begin(), unassigned.end());
    if (const auto done = node.commands.add_slots(slots, now); !done) log.warning(done.error().message());
  }
  if (claimed) cluster.carry_out_effects(true);
  return {};
}

}  // namespace skein
