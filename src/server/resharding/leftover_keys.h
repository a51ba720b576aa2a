// Hides two kinds of keys from clients. The first are keys that a slot migration is still importing. The
// second are leftover keys, which a finished or failed migration has left in slots that this shard does not
// own. A primary also deletes the leftover keys, in short time slices.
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

  // Hides the slots in `access.hidden`. If `may_delete` is set, also deletes the keys of `access.to_delete`
  // in the background, and otherwise stops deleting. `is_new` means that `access` has changed since the last
  // call.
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
