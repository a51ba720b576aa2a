// Walks the whole keyspace in small steps, and moves allocations out of sparsely used slabs.
//
// The keyspace may change between steps. If a change moves a key within its hash table, the current pass may
// skip that key. A step invalidates all pointers to entries and views of values, so it must not run during a
// command.
#pragma once

#include <cstdint>
#include <vector>

#include <skein/base/relocator.h>
#include <skein/keyspace/key_ref.h>
#include <skein/keyspace/values/value_object.h>

namespace skein {

class Database;
class Entry;
class Keyspace;

class Defragmenter {
 public:
  struct Statistics {
    Relocator allocations;
    std::uint64_t key_hits = 0;  // Keys of which at least one allocation was moved.
    std::uint64_t key_misses = 0;
  };

  explicit Defragmenter(Keyspace& keyspace) : keyspace_(keyspace) {}

  // Examines one bucket of keys, or about `max_parts` allocations of one large value. Returns false if this
  // step has completed a pass. The next step then starts a new one.
  bool step(std::uint64_t max_parts);
  // Abandons the current pass.
  void restart();

  [[nodiscard]] const Statistics& statistics() const { return statistics_; }
  void reset_statistics() { statistics_ = {}; }

 private:
  // A large value whose allocations have not all been examined yet.
  struct PendingValue {
    KeyRef key;  // Only the key's hash and slot are set, not its name.
    // The entry may have been freed, so this pointer is only compared and never dereferenced.
    const Entry* entry;
    bool has_moved;
    DefragCursor cursor{};
  };

  void step_keys(Database& db);
  void step_value(Database& db, std::uint64_t max_parts);
  void count_key(bool has_moved) { ++(has_moved ? statistics_.key_hits : statistics_.key_misses); }

  Keyspace& keyspace_;
  int db_ = 0;
  std::uint64_t cursor_ = 0;
  std::vector<PendingValue> pending_;  // The large values of the last bucket.
  Statistics statistics_;
};

}  // namespace skein
