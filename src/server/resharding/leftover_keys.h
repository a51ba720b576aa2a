// Hides the keys that a slot migration is importing or has left behind. On a primary, it deletes the latter
// in short slices.
#pragma once

#include <vector>

#include <skein/cluster/node/migration/migrator.h>

#include "keyspace/slice_timer.h"

namespace skein {

class Dispatcher;
class Keyspace;
class LoadedKeys;
struct NodeFacts;

class LeftoverKeys {
 public:
  struct Parts {
    asio::io_context& loop;
    Keyspace& keyspace;
    const NodeFacts& facts;
    Dispatcher& dispatcher;
    Turn& turn;
    LoadedKeys& loaded;
  };
  explicit LeftoverKeys(Parts parts)
      : parts_(parts), slices_(parts.loop, parts.turn, [this] { run_slice(); }) {}

  // Starts, continues or stops the deletion. `is_new` says that `access` has changed since the last call.
  void update(const SlotAccess& access, bool is_new, bool may_delete);

 private:
  void run_slice();

  Parts parts_;
  SliceTimer slices_;
  std::vector<Slot> slots_;  // Those that still have keys. The last one is being emptied.
  std::uint64_t cursor_ = 0;
  bool is_deleting_ = false;
};

}  // namespace skein
