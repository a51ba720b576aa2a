// The state that all databases of a node share: settings, counters, and work deferred to the server.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <skein/base/random.h>
#include <skein/keyspace/access_clock.h>
#include <skein/keyspace/flying_keys.h>
#include <skein/keyspace/hidden_slots.h>
#include <skein/keyspace/key_events.h>
#include <skein/keyspace/value_rules.h>
#include <skein/keyspace/values/value_object.h>

namespace skein {

// The commands by which replicas and the AOF learn that a key has expired or was evicted.
struct RemovalCommands {
  std::string_view expired = "DEL";
  std::string_view evicted = "DEL";
};

// Settings that the server writes and the databases read.
struct KeyspaceRules {
  std::uint64_t hash_seed = 0;
  bool cluster_mode = false;
  // This is false on replicas, which report an expired key as missing but wait for the primary to delete it.
  bool delete_expired = true;
  // Set while a replica executes its primary's commands, which must see expired keys as still existing.
  bool expired_live_on = false;
  // Set while a slow script has yielded to the event loop. Nothing else may modify or snapshot the data
  // meanwhile.
  bool is_call_suspended = false;
  bool has_partial_writes = false;  // Whether the suspended script has already written data.
  AccessRule access;
  ValueRules values;
  RemovalCommands removal;
};

// Statistics that the databases update and INFO reports.
struct KeyspaceCounters {
  std::uint64_t expired_keys = 0;
  std::uint64_t expired_fields = 0;
  std::uint64_t evicted_keys = 0;
  std::uint64_t hits = 0;
  std::uint64_t misses = 0;
};

// The deletion of an expired or evicted key that has not been propagated yet. If `fields` is not empty, only
// those hash fields were deleted.
struct PendingRemoval {
  PendingRemoval(int in_db, std::string_view by_command, std::string_view of_key,
                 std::vector<std::string> of_fields = {})
      : db(in_db), command(by_command), key(of_key), fields(std::move(of_fields)) {}
  friend bool operator==(const PendingRemoval&, const PendingRemoval&) = default;

  int db;
  std::string_view command;  // The command to propagate. It must be a string literal.
  std::string key;
  std::vector<std::string> fields;
};

// Work that the databases queue for the server. They add to each list only if its `collects_` flag is set.
struct DeferredWork {
  // Deletions to propagate to replicas and the AOF.
  std::vector<PendingRemoval> removals;
  bool collects_removals = false;
  // Large deleted values and the keys of erased slots, to be freed on a background thread.
  std::vector<std::shared_ptr<void>> discarded;
  std::size_t discarded_bytes = 0;
  bool collects_discarded = false;

  void discard(std::shared_ptr<void> data, std::size_t bytes) {
    discarded_bytes += bytes;
    discarded.push_back(std::move(data));
  }
};

// Counts the changes since the last save, like Redis's `dirty` counter.
class UnsavedChanges {
 public:
  [[nodiscard]] std::uint64_t count() const { return count_; }
  // Returns the total number of changes, including saved ones. It never decreases.
  [[nodiscard]] std::uint64_t total() const { return saved_ + count_; }
  // Records a successful save. `included` is the value that count() had when the save started.
  void on_saved(std::uint64_t included) {
    saved_ += std::min(count_, included);
    count_ -= std::min(count_, included);
  }
  void on_all_saved() { on_saved(count_); }
  // Counts the keys of a received dataset as unsaved, because no local file contains them.
  void on_received(std::uint64_t keys) { count_ += keys; }

  // A scope guard that keeps changes from being counted. It is for changes that are already on disk, or that
  // belong to an operation that was already counted.
  class [[nodiscard]] Uncounted {
   public:
    explicit Uncounted(UnsavedChanges& changes) : changes_(changes), before_(changes.count_) {}
    Uncounted(const Uncounted&) = delete;
    Uncounted& operator=(const Uncounted&) = delete;
    ~Uncounted() { changes_.count_ = before_; }

   private:
    UnsavedChanges& changes_;
    std::uint64_t before_;
  };
  Uncounted uncounted() { return Uncounted(*this); }

 private:
  friend class Database;
  friend class Keyspace;

  std::uint64_t count_ = 0;
  std::uint64_t saved_ = 0;
};

class DetachedTables;

// Sees the keyspace before each change, whereas a KeyListener hears of it afterwards. It must not change any
// content. Loading, defragmentation and SWAPDB are not changes.
class ChangeObserver {
 public:
  virtual ~ChangeObserver() = default;
  // The key may be about to be created, changed or deleted. One command can call this several times for a
  // key. The first call sees the old value.
  virtual void before_key_changes(int db, const KeyRef& key) = 0;
  // A flush has detached these tables, without calls for the single keys. Returns true if the observer has
  // moved them away, and will free them.
  virtual bool take_flushed(DetachedTables& /*tables*/) { return false; }
  // A pending key was replaced or deleted without before_key_changes(), which is a bug.
  virtual void on_missed_change(std::string_view /*key*/) {}
};

struct KeyspaceContext {
  KeyspaceRules rules;
  UnixMillis now{};
  std::uint64_t caller = 0;      // The ID of the client whose command is running, or 0.
  bool caller_no_touch = false;  // CLIENT NO-TOUCH: the command does not update LRU/LFU data.
  ChangeObserver* observer = nullptr;
  KeyEvents events;
  UnsavedChanges unsaved;
  KeyspaceCounters counters;
  DeferredWork owed;
  FlyingKeys flying;  // Keys being sent by MIGRATE, which must not expire or be evicted.
  HiddenSlots hidden;
  Random random{0};

  // Returns whether the key must neither expire nor be evicted, because it is being migrated.
  [[nodiscard]] bool is_pinned(const KeyRef& key) const {
    return hidden.has(key.slot) || (!flying.empty() && flying.has(key));
  }
  [[nodiscard]] bool has_pinned_keys() const { return !hidden.empty() || !flying.empty(); }
};

}  // namespace skein
