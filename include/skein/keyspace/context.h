// The state that all databases of a node share: rules from the owner, counters, and what is owed to the
// owner.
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

// Set by the owner, read by the databases.
struct KeyspaceRules {
  std::uint64_t hash_seed = 0;
  bool cluster_mode = false;
  // Replicas answer an expired key as missing but leave its removal to their primary.
  bool delete_expired = true;
  // While its primary's commands are executed a replica sees expired keys as its primary did: alive.
  bool expired_live_on = false;
  // A call that runs long has paused halfway: nothing else may change the data, or copy them.
  bool is_held_by_call = false;
  bool is_half_changed = false;  // by that call
  AccessRule access;
  ValueRules values;
  RemovalCommands removal;
};

// Counted by the databases, for INFO.
struct KeyspaceCounters {
  std::uint64_t expired_keys = 0;
  std::uint64_t expired_fields = 0;
  std::uint64_t evicted_keys = 0;
  std::uint64_t hits = 0;
  std::uint64_t misses = 0;
};

// A key that has expired or was evicted; or, where there are `fields`, only those of a hash.
struct OwedRemoval {
  OwedRemoval(int in_db, std::string_view by_command, std::string_view of_key,
              std::vector<std::string> of_fields = {})
      : db(in_db), command(by_command), key(of_key), fields(std::move(of_fields)) {}
  friend bool operator==(const OwedRemoval&, const OwedRemoval&) = default;

  int db;
  std::string_view command;  // A string literal.
  std::string key;
  std::vector<std::string> fields;
};

// Work that the databases leave to their owner. Each list stays empty unless the owner collects it.
struct DeferredWork {
  // Replicas have to hear of these.
  std::vector<OwedRemoval> removals;
  bool collects_removals = false;
  // Values that are gone and take long to free, to be freed where no client waits.
  std::vector<std::unique_ptr<ValueObject>> discarded;
  std::size_t discarded_bytes = 0;
  bool collects_discarded = false;
};

// The changes that no snapshot has, as redis counts them.
class UnsavedChanges {
 public:
  [[nodiscard]] std::uint64_t count() const { return count_; }
  // Saved or not: it only grows.
  [[nodiscard]] std::uint64_t ever() const { return saved_ + count_; }
  // A snapshot has been saved that was begun when there were `included`.
  void on_saved(std::uint64_t included) {
    saved_ += std::min(count_, included);
    count_ -= std::min(count_, included);
  }
  void on_all_saved() { on_saved(count_); }
  // A data set has come that is in no file here.
  void on_received(std::uint64_t keys) { count_ += keys; }

  // Changes made while an Uncounted lives do not count: a file holds them already, or they are half of a
  // change that has been counted.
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

struct KeyspaceContext {
  KeyspaceRules rules;
  UnixMillis now{};
  std::uint64_t caller = 0;    // the session whose call is under way; 0: none
  bool caller_touches = true;  // its lookups count as uses of their keys (CLIENT NO-TOUCH)
  KeyEvents events;
  UnsavedChanges unsaved;
  KeyspaceCounters counters;
  DeferredWork owed;
  FlyingKeys flying;  // neither expire nor are evicted
  HiddenSlots hidden;
  Random random{0};

  // Returns whether the key must neither expire nor be evicted, because it is being migrated.
  [[nodiscard]] bool is_pinned(const KeyRef& key) const {
    return hidden.has(key.slot) || (!flying.empty() && flying.has(key));
  }
  [[nodiscard]] bool has_pinned_keys() const { return !hidden.empty() || !flying.empty(); }
};

}  // namespace skein
