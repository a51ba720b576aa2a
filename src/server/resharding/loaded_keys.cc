#include "loaded_keys.h"

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/cluster/node/types/names.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/log/log.h>
#include <skein/server/snapshots/snapshots.h>

#include "kept_copies/discarded_data.h"
#include "roles/role.h"
#include "startup/loaded_files.h"

namespace skein {

void LoadedKeys::on_loaded(const std::string& rdb_path) {
  for (std::uint16_t slot = 0; slot < kSlotCount; ++slot) {
    if (parts_.keyspace.db(0).count_in_slot({slot}) > 0) unkept_.set({slot});
  }
  has_loaded_any_ = !unkept_.empty();
  if (!rdb_path.empty()) rdb_ = FileStamp::of(rdb_path);
  // If a slot migration left keys in slots that this shard does not own, back them up now. A replica cannot
  // do so later, because it does not know when its primary will delete them. If the write fails, a replica
  // buffers the copy in memory.
  const SlotMigrator& migrator = parts_.role.cluster().node().migrator();
  const SlotBitmap leftovers = migrator.slot_access().hidden & migrator.marks().leftovers;
  if (!keep(leftovers) && parts_.role.is_replica()) buffer(leftovers);
}

void LoadedKeys::on_slots_taken(const std::vector<Slot>& slots) {
  for (const Slot slot : slots) unkept_.set(slot);
  if (parts_.files.has_changed()) rdb_.reset();
}

void LoadedKeys::release(const SlotBitmap& slots) { unkept_ = unkept_ - slots; }

bool LoadedKeys::is_rdb_unchanged() const { return rdb_ && rdb_ == FileStamp::of(parts_.snapshots.path()); }

LoadedKeys::Copy LoadedKeys::plan_copy(const SlotBitmap& slots) const {
  const SlotBitmap wanted = slots & unkept_;
  Copy copy;
  wanted.for_each([&](Slot slot) {
    copy.slots.push_back(slot);
    copy.keys += parts_.keyspace.db(0).count_in_slot(slot);
  });
  copy.kind = copy_kind_for(decide_replacement({.keys = copy.keys,
                                                .is_placed_file = parts_.files.is_placed(),
                                                .is_outdated_cache = parts_.discarded.is_outdated_cache()},
                                               {}));
  if (!copy.kind) return copy;
  copy.description =
      fmt::format("{} keys in slots that this shard does not own ({})", copy.keys, describe_slots(wanted));
  return copy;
}

bool LoadedKeys::write(const Copy& copy) {
  const CopyKind kind = copy.kind.value_or(CopyKind::kLastCopy);
  NodeCondition::DiscardedKeys loss{copy.keys, "", "",
                                    "another shard owns slots in which this node had keys"};
  if (!has_loaded_any_ && !parts_.discarded.may_use_disk()) {
    loss.error = "this node has no data files";
    parts_.log.warning(fmt::format("Discarding {}. No copy is kept: {}", copy.description, loss.error));
    parts_.discarded.record(kind, std::move(loss));
    return true;
  }
  const auto path = parts_.snapshots.keep_slots(copy.slots, is_rdb_unchanged(), copy.encoded, kind);
  if (!path) {
    backoff_.on_failure(read_boot_clock());
    error_ = path.error().message();
    parts_.log.warning(
        fmt::format("Cannot keep a copy of {}: {}. Free disk space, or make the directory writable",
                    copy.description, error_));
    return false;
  }
  backoff_.reset();
  parts_.log.warning(
      fmt::format("Discarding {}. A copy is kept as {}. Delete it if the owner of these slots has the keys",
                  copy.description, *path));
  loss.copy = *path;
  parts_.discarded.record(kind, std::move(loss));
  return true;
}

bool LoadedKeys::keep(const SlotBitmap& slots) {
  const Copy copy = plan_copy(slots);
  const bool is_kept = !copy.kind || (read_boot_clock() >= backoff_.retry_at() && write(copy));
  if (is_kept) release(slots);
  failed_ = slots & unkept_;
  return is_kept;
}

void LoadedKeys::buffer(const SlotBitmap& slots) {
  Copy copy = plan_copy(slots);
  release(slots);
  if (!copy.kind) return;
  copy.encoded = parts_.snapshots.encode_slots(copy.slots);
  parts_.log.warning(fmt::format("Holding a copy of {} in memory until it can be written", copy.description));
  buffered_.push_back(std::move(copy));
}

void LoadedKeys::write_buffered() {
  while (!buffered_.empty() && write(buffered_.front())) buffered_.pop_front();
}

// Writes one backup copy for all slots that this node has lost, not only for `slot`. If the write fails, the
// copy is buffered in memory so that the keys can still be deleted. Keeping the stale keys would expose them
// on the replicas, or on this node if it regained the slot.
void LoadedKeys::before_slot_is_emptied(Slot slot) {
  if (!unkept_.has(slot)) return;
  const Topology& topology = parts_.role.cluster().node().topology();
  SlotBitmap lost = unkept_ - topology.slots_of(kSelf);
  for (const OpenSlot& open : topology.importing()) lost.reset(open.slot);
  lost.set(slot);
  if (keep(lost)) return;
  // Do not buffer the slots that are hidden from clients. Their keys can stay in the keyspace, where they
  // also survive a restart.
  lost = lost - parts_.role.cluster().node().migrator().slot_access().hidden;
  lost.set(slot);
  buffer(lost);
}

bool LoadedKeys::has_data_on_disk() const {
  return parts_.settings.appendonly || has_loaded_any_ || parts_.snapshots.completed_saves() > 0 ||
         (!parts_.settings.save.empty() && parts_.snapshots.persistence_facts().last_background_ok);
}

}  // namespace skein
