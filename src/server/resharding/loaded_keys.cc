#include "loaded_keys.h"

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/cluster/node/doctor/doctor.h>
#include <skein/cluster/topology/slot_ranges.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/log/log.h>
#include <skein/server/snapshots/snapshots.h>

#include "life/role.h"

namespace skein {

void LoadedKeys::on_loaded(const std::string& rdb_path) {
  for (std::uint16_t slot = 0; slot < kSlotCount; ++slot) {
    if (parts_.keyspace.db(0).count_in_slot({slot}) > 0) unkept_.set({slot});
  }
  has_loaded_any_ = !unkept_.empty();
  if (!rdb_path.empty()) rdb_ = FileStamp::of(rdb_path);
  // A replica does not know when its primary will delete the leftovers, so every node keeps its copy now.
  const SlotMigrator& migrator = parts_.role.cluster().node().migrator();
  keep(migrator.slot_access().hidden & migrator.marks().leftovers);
}

void LoadedKeys::release(const SlotBitmap& slots) { unkept_ = unkept_ - slots; }

bool LoadedKeys::keep(const SlotBitmap& slots) {
  constexpr seconds kRetryInterval{5};
  const SlotBitmap wanted = slots & unkept_;
  std::vector<Slot> list;
  std::size_t keys = 0;
  wanted.for_each([&](Slot slot) {
    list.push_back(slot);
    keys += parts_.keyspace.db(0).count_in_slot(slot);
  });
  if (keys > 0) {
    if (read_boot_clock() < retry_at_) return false;
    const auto copy =
        parts_.snapshots.keep_slots(list, rdb_ && rdb_ == FileStamp::of(parts_.snapshots.path()));
    const std::string what =
        fmt::format("{} keys that were loaded from disk, in slots that this shard does not own ({})", keys,
                    describe_slots(wanted));
    if (!copy) {
      retry_at_ = read_boot_clock() + kRetryInterval;
      parts_.log.warning(
          fmt::format("Cannot keep a copy of {}: {}. Free disk space, or make the directory writable", what,
                      copy.error().message()));
      return false;
    }
    parts_.log.warning(
        fmt::format("Discarding {}. A copy is kept as {}. Delete it if the owner of these slots has the keys",
                    what, *copy));
  }
  release(wanted);
  return true;
}

// One copy covers all slots that a claim has taken. The deletion cannot wait if the copy fails, because
// clients would see the stale keys.
void LoadedKeys::before_slot_is_emptied(Slot slot) {
  if (!unkept_.has(slot)) return;
  const Topology& topology = parts_.role.cluster().node().topology();
  SlotBitmap lost = unkept_ - topology.slots_of(kSelf);
  for (const OpenSlot& open : topology.importing()) lost.reset(open.slot);
  lost.set(slot);
  keep(lost);
}

bool LoadedKeys::has_data_on_disk() const {
  return parts_.settings.appendonly || has_loaded_any_ || parts_.snapshots.completed_saves() > 0 ||
         (!parts_.settings.save.empty() && parts_.snapshots.persistence_facts().last_background_ok);
}

}  // namespace skein
