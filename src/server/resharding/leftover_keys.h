// Hides two kinds of keys from clients: keys that a slot migration is still importing, and leftover keys in
// slots that this shard does not own after a migration. A primary also deletes the leftover keys, in short
// time slices.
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

  // Updates the hidden slots, and starts, continues or stops deleting leftover keys. `is_new` means that
  // `access` has changed since the last call.
  void update(const SlotAccess& access, bool is_new, bool may_delete);

 private:
  void run_slice();

  Parts parts_;
  SliceTimer slices_;
  std::vector<Slot> slots_;  // The slots that still have keys to delete. They are emptied from last to first.
  std::uint64_t cursor_ = 0;
  bool is_deleting_ = false;
};

}  // namespace skein
