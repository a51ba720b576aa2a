// Deletes the hidden keys that a slot migration has left on this primary, in short slices.
#pragma once

#include <vector>

#include <skein/cluster/topology/slot_bitmap.h>

#include "keyspace/slice_timer.h"

namespace skein {

class Dispatcher;
class Keyspace;
struct NodeFacts;

class LeftoverKeys {
 public:
  struct Parts {
    asio::io_context& loop;
    Keyspace& keyspace;
    const NodeFacts& facts;
    Dispatcher& dispatcher;
    Turn& turn;
  };
  explicit LeftoverKeys(Parts parts)
      : parts_(parts), slices_(parts.loop, parts.turn, [this] { run_slice(); }) {}

  // Replaces the slots whose keys are to be deleted.
  void set_slots(const SlotBitmap& slots);
  // Continues the work if it was interrupted, for example by a pause of writes.
  void resume();

 private:
  void run_slice();

  Parts parts_;
  SliceTimer slices_;
  std::vector<Slot> slots_;  // Those that still have keys. The last one is being emptied.
  std::uint64_t cursor_ = 0;
};

}  // namespace skein
