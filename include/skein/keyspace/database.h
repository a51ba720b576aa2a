// One database, and the only class that writes to its tables.
//
// A standalone database is one hash table. In cluster mode it has one table for each slot, so that counting,
// listing or deleting a slot does not depend on the other slots. The class deletes expired keys, both on
// access and in sweeps. It does not depend on value types, clients or replies, and it takes the time from its
// context.
//
// Lookups return const entries. Database::Change is the only source of a mutable one.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include <skein/base/function_ref.h>
#include <skein/base/hash.h>
#include <skein/base/ids.h>
#include <skein/keyspace/context.h>
#include <skein/keyspace/entry.h>
#include <skein/keyspace/expiry_sweep.h>
#include <skein/keyspace/key_events.h>
#include <skein/keyspace/key_ref.h>
#include <skein/keyspace/slot_counts.h>
#include <skein/keyspace/table_set.h>
#include <skein/keyspace/values/expiry_queue.h>

namespace skein {

// Everything a flushed database held. Frees it when destroyed, on whatever thread that is.
class DetachedTables {
 public:
  explicit DetachedTables(TableSet tables, ExpiryQueue due_hashes = {})
      : tables_(std::move(tables)), due_hashes_(std::move(due_hashes)) {}
  DetachedTables(DetachedTables&&) = default;
  DetachedTables& operator=(DetachedTables&&) = delete;
  ~DetachedTables();
  [[nodiscard]] std::size_t keys() const;
  // Visits every key to add up the bytes of the keys and values.
  [[nodiscard]] std::size_t memory() const;

 private:
  friend class PendingKeys;

  TableSet tables_;
  ExpiryQueue due_hashes_;
};

// The result of the function that is passed to Database::alter().
struct Alteration {
  Entry* entry;             // The key's entry from now on, or null if it has none and had none.
  std::size_t changes = 0;  // The amount to add to Redis's dirty counter. If it is 0, no event is raised.
  bool is_empty = false;    // Whether the value has no elements left, so that the key must be deleted.
};

// Why a key is looked up, which says what traces the lookup leaves.
//
//              hit or miss counted   keymiss event   access clock freshened
//   kRead      yes                   yes             yes
//   kChange                                          yes
//   kInspect   yes                   yes                   EXISTS, TYPE, TTL
//   kLookInto  yes                                         OBJECT
//   kCheck
enum class Use : std::uint8_t { kRead, kChange, kInspect, kLookInto, kCheck };

class Database {
 public:
  class Change;

  Database(int index, KeyspaceContext& context);
  Database(const Database&) = delete;
  Database& operator=(const Database&) = delete;
  ~Database();

  [[nodiscard]] int index() const { return index_; }
  [[nodiscard]] std::size_t size() const { return counts_.keys(); }
  [[nodiscard]] std::size_t expiring() const { return counts_.expiring(); }
  struct Counts {
    std::size_t keys = 0;
    std::size_t expiring = 0;
  };
  // Leaves out the hidden slots, as `scan`, `for_each` and `random_entry` do.
  [[nodiscard]] Counts count_visible() const;
  // Hashes of which a field has an expiry.
  [[nodiscard]] std::size_t expiring_hashes() const { return due_hashes_.size(); }
  [[nodiscard]] const ModuleCounts& module_keys() const { return module_keys_; }
  [[nodiscard]] UnixMillis now() const { return context_.now; }
  // Fields whose expiry lies before this are not there for the call under way.
  [[nodiscard]] UnixMillis expired_before() const {
    return context_.rules.expired_live_on && !context_.rules.delete_expired ? UnixMillis{} : context_.now;
  }
  [[nodiscard]] const ValueRules& value_rules() const { return context_.rules.values; }

  [[nodiscard]] KeyRef ref(std::string_view key) const {
    return {key, hash_key(key, context_.rules.hash_seed),
            context_.rules.cluster_mode ? slot_of(key) : Slot{}};
  }

  // Hints for a batch of requests: in cluster mode first prefetch_head for all; then
  // prefetch_bucket for all, then prefetch_entry for all.
  void prefetch_head(const KeyRef& key) const { __builtin_prefetch(&tables_[key.slot.value]); }
  void prefetch_bucket(const KeyRef& key) const { table(key).prefetch_bucket(key.hash); }
  void prefetch_entry(const KeyRef& key) const { table(key).prefetch_entry(key.hash); }

  // The entry that probably is this key's, once the prefetch has brought it, or null: its value may be
  // fetched, too.
  [[nodiscard]] [[gnu::always_inline]] const Entry* guess(const KeyRef& key) const {
    return table(key).guess(key.hash);
  }

  // Returns the key's entry, or null. An expired key is deleted first, or only hidden on a replica. The
  // pointer is valid until the next change to this database.
  [[nodiscard]] [[gnu::always_inline]] const Entry* find(const KeyRef& key, Use use) {
    Entry* const entry = find_live(key);
    if (use == Use::kRead || use == Use::kInspect || use == Use::kLookInto)
      ++(entry != nullptr ? context_.counters.hits : context_.counters.misses);
    if (entry == nullptr) {
      if (use == Use::kRead || use == Use::kInspect) tell(key, KeyEvent::kKeymiss);
    } else if (use == Use::kRead || use == Use::kChange) {
      freshen(*entry);
    }
    return entry;
  }
  // A call has read a key that is not there.
  void miss(const KeyRef& key) {
    ++context_.counters.misses;
    tell(key, KeyEvent::kKeymiss);
  }
  // Of something that is no change by itself, or has been counted with another.
  void tell(const KeyRef& key, KeyEvent event) const { context_.events.tell({index_, key, event}); }
  // The key's entry in the table, expired or not; no clock is touched.
  [[nodiscard]] const Entry* peek(const KeyRef& key) const;
  // Returns `entry`, or null if the table no longer has it. The pointer may be stale, because it is only
  // compared. Only the hash and the slot of `where` are used.
  [[nodiscard]] const Entry* find_again(const KeyRef& where, const Entry* entry) const;
  // By the access clock: since when nobody used it; with LFU how often it is used, 0 to 255.
  [[nodiscard]] seconds idle_time(const Entry& entry) const {
    return context_.rules.access.idle_time(entry.access_clock(), context_.now);
  }
  [[nodiscard]] std::uint32_t frequency(const Entry& entry) const {
    return context_.rules.access.frequency(entry.access_clock(), context_.now);
  }
  // The clock of an entry that comes with what another node knew of its use.
  [[nodiscard]] AccessClock access_clock(const KnownUse& use) const {
    return context_.rules.access.of(use, context_.now);
  }

  // Looks up a key in order to change, create or delete it. `key` must outlive the result.
  [[nodiscard]] Change before_change(const KeyRef& key);
  // Starts a change to an entry that find() has returned, without a second lookup. The entry must keep its
  // address and its TTL.
  [[nodiscard]] Change before_change(const KeyRef& key, const Entry& found);
  Change before_change(KeyRef&&) = delete;
  Change before_change(KeyRef&&, const Entry&) = delete;

  // Makes one change. `change` gets the key's entry or null, and returns the entry that replaces it.
  template <typename Function>
  void edit(const KeyRef& key, KeyEvent event, Function&& change);
  // Like edit(), for a change whose size is not known in advance, and which may change nothing or empty the
  // value.
  void alter(const KeyRef& key, KeyEvent event, FunctionRef<Alteration(Entry*)> change);
  // Like edit(), for a function that replaces the whole value. A large old value is detached first, so that
  // it can be freed in the background.
  template <typename Function>
  void overwrite(const KeyRef& key, KeyEvent event, Function&& change);
  // False when there was no live key.
  bool erase(const KeyRef& key, KeyEvent event = KeyEvent::kDel);
  // As `erase`, for a caller that would have overwritten the key: a key that has expired goes like any other.
  bool vacate(const KeyRef& key);
  // Removes a key because memory is short. False when there was none; one that had expired goes as such.
  bool evict(const KeyRef& key);
  // Sets or clears a live key's expiry. False when there is no key.
  bool set_expiry(const KeyRef& key, std::optional<UnixMillis> expiry);
  // `from` must live; an existing `to` is replaced.
  void rename(const KeyRef& from, const KeyRef& to);
  // `key` lives in `source`, another database, and not here.
  void move_from(Database& source, const KeyRef& key);
  // `from` lives in `source`, which may be this database; an existing `to` here is replaced.
  void copy_from(Database& source, const KeyRef& from, const KeyRef& to, KeyEvent event = KeyEvent::kCopyTo);

  // A whole entry, its access clock set, in place of what its key held. Its key is `key.bytes`.
  void adopt(const KeyRef& key, OwnedEntry entry, KeyEvent event, std::size_t changes = 1);

  // Loading a data set. Room for about so many keys is made at once, so that no bucket is split
  // meanwhile; `shrink_to_fit` gives back what was too much. With a table a slot nothing is done: how
  // keys spread over them is not known.
  void reserve(std::size_t keys);
  void shrink_to_fit();
  // Adds a whole entry, its access clock set, unless its key is there; then it stays with the caller,
  // and this is false. No change that anybody is told of or counts.
  [[nodiscard]] bool load(const KeyRef& key, OwnedEntry& entry);

  // A live key in about even odds, or null when there is none.
  [[nodiscard]] const Entry* random_entry();
  // Visits `count` entries, or a few more, that chance picks; those with an expiry alone, if asked for.
  // Fewer where there are fewer, or where finding them would take long. Expired keys are visited too.
  void sample(std::size_t count, bool expiring_only, const std::function<void(const Entry&)>& visit);
  // Visits at least `count` places' entries; returns the next cursor, 0 at
  // the end. Expired keys are visited too.
  // In cluster mode, the cursor is `position * kSlotCount + slot`, and the scan ends before `end_slot`.
  std::uint64_t scan(std::uint64_t cursor, std::size_t count, const std::function<void(const Entry&)>& visit,
                     std::size_t end_slot = kSlotCount);
  // Visits the entries of all visible slots, or only those of `slot`.
  void for_each(const std::function<void(const Entry&)>& visit, std::optional<Slot> slot = {}) const;
  // These two also visit hidden slots.
  template <typename Visit>
  void walk(Visit&& visit) const {
    tables_.walk(0, tables_.count(), [&](const Entry& entry) { visit(entry); });
  }
  template <typename Visit>
  void walk_slot(Slot slot, Visit&& visit) const {
    tables_.walk(slot.value, slot.value + 1U, [&](const Entry& entry) { visit(entry); });
  }

  [[nodiscard]] std::size_t count_in_slot(Slot slot) const;
  // Returns up to `limit` entries of a slot.
  [[nodiscard]] std::vector<const Entry*> entries_in_slot(Slot slot, std::size_t limit) const;
  // Removes all keys of a slot; how many there were.
  std::size_t erase_slot(Slot slot);
  // Removes about `count` keys of a slot, continuing at `cursor`, and returns their names.
  std::vector<std::string> erase_some_in_slot(Slot slot, std::uint64_t& cursor, std::size_t count);

  // Takes everything out. The caller decides where it is freed. It bypasses the ChangeObserver, unlike
  // Keyspace::flush().
  [[nodiscard]] DetachedTables detach_all();
  // If the databases belong to different keyspaces, one with a ChangeObserver must be flushed first.
  void swap_content(Database& other);

  // Defragments the entries of one bucket, without any event or change to their access clocks. `visit` gets
  // each entry afterwards, and whether it has moved. Returns the next cursor, or 0 at the end.
  std::uint64_t defragment_step(std::uint64_t cursor, Relocator& relocator,
                                const std::function<void(const Entry&, bool has_moved)>& visit);
  // Returns the value of find_again(), so that the caller can move its allocations, or null. The caller must
  // not change the content.
  [[nodiscard]] ValueObject* object_to_defragment(const KeyRef& where, const Entry* entry);

  // Removes expired keys in about `buckets` more buckets, going round. How many were removed.
  std::size_t expire_some(std::size_t buckets);
  // Returns false if it is certain that no key has expired.
  [[nodiscard]] bool may_have_expired() const { return sweep_.may_have_expired(context_.now); }
  // Removes some expired fields, the earliest first. False when none was due.
  bool expire_some_fields();
  // Removes those fields of a hash that have expired and are named by every `step`th word. A write to fields
  // begins with it: replicas have to lose them before they get the write.
  void expire_fields(const KeyRef& key, std::span<const std::string_view> words, std::size_t step);
  // Buckets in use, to scale the sweep.
  [[nodiscard]] std::size_t bucket_count() const;
  // The mean time to live of keys seen by the last sweep, in milliseconds; 0 if unknown.
  [[nodiscard]] std::int64_t average_ttl() const { return sweep_.average_ttl(); }
  [[nodiscard]] double stale_share() const { return sweep_.stale_share(); }
  [[nodiscard]] std::uint64_t expiry_rounds() const { return sweep_.rounds(); }

 private:
  friend class PendingKeys;
  using Table = TableSet::Table;

  [[nodiscard]] static Slot slot_of(std::string_view key);
  [[nodiscard]] bool is_hidden(std::size_t slot) const {
    return context_.hidden.has(Slot{static_cast<std::uint16_t>(slot)});
  }
  [[nodiscard]] const Table& table(const KeyRef& key) const { return tables_[key.slot.value]; }
  [[nodiscard]] Table::Place place(const KeyRef& key) const {
    return table(key).find(key.hash, [&](const Entry& e) { return e.key_equals(key.bytes); });
  }
  [[nodiscard]] auto rehash() const {
    return [seed = context_.rules.hash_seed](const Entry& e) { return hash_key(e.key(), seed); };
  }
  [[nodiscard]] Entry* find_live(const KeyRef& key);
  [[nodiscard]] Entry* live(const KeyRef& key, Table::Place& place);
  // The rest of `live` for a hash whose fields expire; one of which all have expired is like an expired key.
  [[nodiscard]] Entry* live_hash(const KeyRef& key, Table::Place& at);
  Entry* remove_fields(const KeyRef& given, const Table::Place& at, std::vector<std::string> fields);
  // Every path that changes, adds or removes a key calls this first.
  void announce_change(const KeyRef& key) const {
    if (context_.observer != nullptr) [[unlikely]]
      context_.observer->before_key_changes(index_, key);
  }
  void report_missed_change(const KeyRef& key) const;
  // Describes how a tracked entry (Entry::is_tracked) appears in `due_hashes_` or `module_keys_`. It stays
  // usable after the entry has changed or moved.
  struct Listing {
    ExpiryQueue::Item due{};  // Its object is null for a module's value.
    ModuleIndex module = 0;
  };
  [[nodiscard]] static ExpiryQueue::Item due_item(const Entry& hash);
  [[nodiscard]] static Listing listing_of(const Entry& entry);
  void enlist(const Entry& entry) {
    if (entry.is_tracked()) [[unlikely]]
      relist(std::nullopt, &entry);
  }
  void unlist(const Entry& entry) {
    if (entry.is_tracked()) [[unlikely]]
      relist(listing_of(entry), nullptr);
  }
  // Replaces the listing `before` with that of `entry`. Either may be absent.
  void relist(std::optional<Listing> before, const Entry* entry);
  void add(const KeyRef& key, Entry* entry);
  void insert(const KeyRef& key, Entry* entry);
  // As `insert`, and listeners are told of the new key.
  void insert_new(const KeyRef& key, Entry* entry) {
    insert(key, entry);
    tell(key, KeyEvent::kNew);
  }
  [[nodiscard]] Entry* take(const KeyRef& key);
  // Prepares for inserting a whole entry. It removes the key's old entry, even one that a replica hides.
  void make_room(const KeyRef& key);
  void put(const KeyRef& key, Table::Place place, Entry* entry);
  // Updates the table after a change that may have moved the entry or changed its TTL.
  void relink(const KeyRef& key, Table::Place at, const Entry* before, bool had_expiry, Entry* entry) {
    if (entry != before || had_expiry != entry->has_expiry()) {
      put(key, at, entry);
    } else if (had_expiry) {
      sweep_.note(entry->expiry());
    }
  }
  void remove(const KeyRef& key, Entry* entry);
  // Detaches a value that could take long to free. The caller then replaces the value or destroys the entry.
  void discard(Entry& entry) {
    if (entry.has_detachable_value()) [[unlikely]]
      discard_object(entry.take_object());
  }
  void discard_object(std::unique_ptr<ValueObject> object);
  [[nodiscard]] bool frees_in_background(std::size_t allocations, std::size_t bytes) const;
  void remove_expired(const KeyRef& key, Entry* entry);
  void freshen(Entry& entry) const {
    if (context_.caller_no_touch) return;
    const AccessClock before = entry.access_clock();
    const AccessClock after = context_.rules.access.used(before, context_.now, context_.random);
    if (after != before) entry.set_access_clock(after);
  }
  // An expired key was doomed before, and what is evicted is not to come back: neither is a change that a
  // snapshot waits for.
  void touched(const KeyRef& key, KeyEvent event, std::size_t changes = 1) {
    if (event != KeyEvent::kExpired && event != KeyEvent::kEvicted) context_.unsaved.count_ += changes;
    context_.events.tell({index_, key, event});
  }
  void owe_removal(std::string_view command, const Entry& entry);

  int index_;
  KeyspaceContext& context_;
  TableSet tables_;
  SlotCounts counts_;
  ExpirySweep sweep_;
  ExpiryQueue due_hashes_;  // entries whose fields expire, by the earliest
  ModuleCounts module_keys_{};
  // The slot that entries_in_slot() listed last, and the cursor at which it found the first entry.
  mutable Slot listed_slot_{};
  mutable std::uint64_t listed_from_ = 0;
};

// A scope guard for changing one key:
//
//   auto change = db.before_change(key);
//   change.as<Stream>().set_last_id(id);
//   change.count(1, KeyEvent::kXsetid);
//
// It calls the ChangeObserver before it gives access to the entry. Its destructor updates the table and the
// access clock, counts the changes, and raises the event. Until then, no other key may be looked up, unless
// the guard was made from a found entry. All functions are inline, because SET runs them.
class Database::Change {
 public:
  Change(const Change&) = delete;
  Change& operator=(const Change&) = delete;
  [[gnu::always_inline]] ~Change() {
    if (entry_ == nullptr) return;
    before_ != nullptr ? update_entry() : add_entry();
    if (changes_ > 0) db_.touched(key_, event_, changes_);
    if (!is_emptied_) return;
    db_.tell(key_, KeyEvent::kDel);
    db_.remove(key_, entry_);
  }

  // Returns the key's entry, or null if the key does not exist.
  [[nodiscard]] Entry* entry() const { return entry_; }
  // Returns the entry's value, which must be an object of that class.
  template <typename Object>
  [[nodiscard]] Object& as() const {
    return static_cast<Object&>(*entry_->object());
  }
  // Sets the entry that a function of Entry or an editor has created or reallocated.
  void set_entry(Entry* entry) { entry_ = entry; }
  // Adds to Redis's dirty counter. The last event with a nonzero count is the one that is raised.
  void count(std::size_t changes, KeyEvent event) {
    changes_ += changes;
    if (changes > 0) event_ = event;
  }
  // Deletes the key at the end, because its value has no elements left.
  void mark_emptied() { is_emptied_ = true; }

 private:
  friend class Database;

  // `at` is the key's place in the table, and `entry` is null unless the key is live. `is_looked_up` says
  // that find() has already recorded this use of the key.
  [[gnu::always_inline]] Change(Database& db, const KeyRef& key, Table::Place at, Entry* entry,
                                bool is_looked_up = false)
      : db_(db), key_(key), at_(at), before_(entry), entry_(entry), is_looked_up_(is_looked_up) {
    db.announce_change(key);
    if (entry == nullptr) return;
    had_expiry_ = entry->has_expiry();
    if (entry->is_tracked()) [[unlikely]]
      listing_ = listing_of(*entry);
  }

  [[gnu::always_inline]] void add_entry() {
    // A replica still has the expired entry that the lookup has hidden.
    if (at_) [[unlikely]]
      db_.remove(key_, at_.get());
    db_.add(key_, entry_);
  }
  [[gnu::always_inline]] void update_entry() {
    db_.relink(key_, at_, before_, had_expiry_, entry_);
    if (listing_ || entry_->is_tracked()) [[unlikely]]
      db_.relist(listing_, entry_);
    if (!is_looked_up_) db_.freshen(*entry_);
  }

  Database& db_;
  const KeyRef& key_;
  Table::Place at_;
  const Entry* before_;  // It may have been freed, and is only compared.
  Entry* entry_;
  std::optional<Listing> listing_;
  std::size_t changes_ = 0;
  KeyEvent event_{};
  bool is_looked_up_;
  bool had_expiry_ = false;
  bool is_emptied_ = false;
};

[[gnu::always_inline]] inline Database::Change Database::before_change(const KeyRef& key) {
  Table::Place at;
  Entry* const entry = live(key, at);
  return {*this, key, at, entry};
}

[[gnu::always_inline]] inline Database::Change Database::before_change(const KeyRef& key,
                                                                       const Entry& found) {
  // The database owns the entry, which is const only to its callers.
  return {*this, key, {}, const_cast<Entry*>(&found), true};
}

template <typename Function>
void Database::edit(const KeyRef& key, KeyEvent event, Function&& change) {
  Change guard = before_change(key);
  guard.set_entry(change(guard.entry()));
  guard.count(1, event);
}

template <typename Function>
void Database::overwrite(const KeyRef& key, KeyEvent event, Function&& change) {
  // This is cheaper than live(), because it ignores expired hash fields.
  Table::Place at = place(key);
  Entry* entry = at ? at.get() : nullptr;
  if (entry != nullptr && entry->expired_at(context_.now)) [[unlikely]] {
    entry = find_live(key);
    at = place(key);
  }
  Change guard(*this, key, at, entry);
  if (entry != nullptr) discard(*entry);
  guard.set_entry(change(entry));
  guard.count(1, event);
}

}  // namespace skein
