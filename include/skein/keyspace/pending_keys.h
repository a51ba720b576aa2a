// Passes each key that exists now to a taker exactly once, with its present value, while the keyspace keeps
// changing. A key is *pending* until it is passed, which happens when the walk reaches it or just before it
// changes. See src/persist/README.md#background-snapshots.
#pragma once

#include <cstddef>
#include <list>
#include <span>
#include <string_view>
#include <vector>

#include <skein/keyspace/keyspace.h>

namespace skein {

class PendingKeys final : private ChangeObserver {
 public:
  class Taker {
   public:
    virtual ~Taker() = default;
    // `db` is the number that the key's database had at the start. The taker may freeze the value, and must
    // change nothing else. This can run in the middle of a command.
    virtual void take(int db, Entry& entry) = 0;
    // A value that was frozen earlier may be about to change.
    virtual void before_frozen_changes(const FrozenValue& value) = 0;
    // Returns whether flushed tables must be kept, for their pending keys or for frozen values.
    [[nodiscard]] virtual bool needs_flushed(bool has_pending_keys) = 0;
    virtual void on_missed_change(std::string_view key) = 0;
  };

  // Marks the keys of these slots in database 0, or all keys if there are no slots. A keyspace can have only
  // one PendingKeys at a time.
  PendingKeys(Keyspace& keyspace, std::span<const Slot> slots, Taker& taker);
  PendingKeys(const PendingKeys&) = delete;
  PendingKeys& operator=(const PendingKeys&) = delete;
  // Clears the remaining marks without passing their keys, which takes about 5 ms per million keys.
  ~PendingKeys() override;

  [[nodiscard]] std::size_t total() const { return total_; }
  // Passes the pending keys of up to this many buckets. Returns false if no key was pending any more.
  bool walk(std::size_t buckets);

  // Returns the flushed tables that are no longer needed, for the caller to free.
  [[nodiscard]] std::vector<DetachedTables> release_flushed();
  // Returns an upper bound for the size of the flushed tables that are kept.
  [[nodiscard]] std::size_t flushed_bytes() const { return flushed_bytes_; }

 private:
  [[nodiscard]] TableSet* find_pending_tables();

  void before_key_changes(int db, const KeyRef& key) override;
  bool take_flushed(DetachedTables& tables) override;
  void on_missed_change(std::string_view key) override { taker_.on_missed_change(key); }

  Keyspace& keyspace_;
  Taker& taker_;
  std::size_t total_ = 0;
  int walked_db_ = 0;
  std::list<DetachedTables> flushed_;
  std::size_t flushed_bytes_ = 0;
};

}  // namespace skein
