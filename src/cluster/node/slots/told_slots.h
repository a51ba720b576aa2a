// Slots that change hands, as a primary's stream has told them to this replica, kept for its promotion.
//
// The bus says who owns a slot. It does not say that the keys here are mere copies, and it may never say that
// a slot has arrived, if the primary dies first. Promotion draws the conclusions.
#pragma once

#include <functional>
#include <map>
#include <string>

#include <skein/cluster/node/inputs.h>
#include <skein/cluster/topology/slot_bitmap.h>

namespace skein::member {

class ToldSlots {
 public:
  void on_move(const WholeMove& move);
  void note_spare(Slot slot) { spare_.set(slot), arrived_.reset(slot); }
  void note_arrived(Slot slot) { arrived_.set(slot), spare_.reset(slot); }
  void forget(Slot slot) { spare_.reset(slot), arrived_.reset(slot); }

  // The keys of these are copies or leftovers, if another shard serves the slot.
  [[nodiscard]] const SlotBitmap& spare() const { return spare_; }
  // All keys of these are here, and the primary has been given the slot.
  [[nodiscard]] const SlotBitmap& arrived() const { return arrived_; }

 private:
  SlotBitmap spare_;
  SlotBitmap arrived_;
  std::map<std::string, SlotBitmap, std::less<>> under_way_;  // by name: Valkey tells the slots only once
};

}  // namespace skein::member
