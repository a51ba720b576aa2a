// Records the slot migrations that this replica has seen in the replication stream, for use if it is
// promoted.
//
// The cluster bus reports only who owns a slot. It does not show that local keys are just copies, and it may
// never report a finished import if the primary fails first. promotion.h uses this record to decide which
// slots to claim and which keys to delete.
#pragma once

#include <functional>
#include <map>
#include <string>

#include <skein/cluster/node/types/inputs.h>
#include <skein/cluster/topology/slot_bitmap.h>

namespace skein::member {

class StreamedMoves {
 public:
  void on_move(const AtomicMove& move);
  void note_spare(Slot slot) { spare_.set(slot), arrived_.reset(slot); }
  void note_arrived(Slot slot) { arrived_.set(slot), spare_.reset(slot); }
  void forget(Slot slot) { spare_.reset(slot), arrived_.reset(slot); }

  // Returns the slots in which a migration may have left duplicate keys on this node. If another shard serves
  // such a slot, the local keys can be deleted.
  [[nodiscard]] const SlotBitmap& spare() const { return spare_; }
  // Returns the slots that were fully imported and assigned to this node's primary.
  [[nodiscard]] const SlotBitmap& arrived() const { return arrived_; }

 private:
  SlotBitmap spare_;
  SlotBitmap arrived_;
  // The slots of each running migration, by name, because Valkey lists them only in the first step.
  std::map<std::string, SlotBitmap, std::less<>> under_way_;
};

}  // namespace skein::member
