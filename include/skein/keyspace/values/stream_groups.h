// Stream consumer groups, their consumers, and their pending entries lists (PELs).
//
// A group's PEL stores each entry's owner, delivery time and delivery count. A consumer's PEL stores only
// IDs.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/time.h>
#include <skein/keyspace/values/sorted_runs.h>
#include <skein/keyspace/values/stream_id.h>
#include <skein/keyspace/values/value_object.h>

namespace skein {

struct StreamConsumer {
  struct PendingId {
    StreamId id;
  };
  std::string name;
  UnixMillis seen{};      // The last time that the consumer tried to read or claim entries.
  UnixMillis active{-1};  // The last time that the consumer received an entry, or -1.
  SortedRuns<PendingId> pending;

  // In Redis 8.8, a pending entry released by XNACK has no owner, which Redis 7.0's format cannot represent.
  // Skein assigns such entries to a placeholder consumer with an empty name and a `seen` time of 0. Replies
  // do not list the placeholder.
  [[nodiscard]] bool is_placeholder() const { return name.empty() && seen == UnixMillis{}; }
};

struct PendingEntry {
  StreamId id;
  StreamConsumer* consumer = nullptr;
  UnixMillis delivered{};  // The last delivery. In a group, change it only with `set_delivered`.
  std::uint64_t deliveries = 1;

  // Returns whether XNACK has released the entry. XNACK is propagated as an XCLAIM that produces the same
  // state.
  [[nodiscard]] bool is_released() const { return delivered == UnixMillis{} && consumer->name.empty(); }

  // Returns whether the entry has been idle for at least `millis`. This is always true if XNACK released it.
  [[nodiscard]] bool has_idled(std::int64_t millis, UnixMillis now) const {
    return millis == 0 || now.value - delivered.value >= millis || consumer->is_placeholder();
  }
};

class StreamGroup {
 public:
  using Consumers = std::map<std::string, StreamConsumer, std::less<>>;

  StreamGroup() = default;
  StreamGroup(const StreamGroup& other);
  StreamGroup(StreamGroup&&) = default;
  StreamGroup& operator=(const StreamGroup&) = delete;

  StreamId last_id;  // The ID of the last entry delivered to the group.
  // The number of entries ever added to the stream up to `last_id`, if known.
  std::optional<std::uint64_t> entries_read;

  [[nodiscard]] const SortedRuns<PendingEntry>& pending() const { return pending_; }
  [[nodiscard]] const Consumers& consumers() const { return consumers_; }
  [[nodiscard]] StreamConsumer* find_consumer(std::string_view name);
  [[nodiscard]] const StreamConsumer* find_consumer(std::string_view name) const {
    const auto at = consumers_.find(name);
    return at != consumers_.end() ? &at->second : nullptr;
  }
  // Returns the number of consumers, not counting the placeholder that owns the entries released by XNACK.
  [[nodiscard]] std::size_t count_consumers() const;
  // Returns the consumer with an empty name, which owns the entries released by XNACK. Creates it if needed.
  StreamConsumer& placeholder();
  // Returns null if the consumer already exists. Adding the empty name turns the XNACK placeholder into a
  // real consumer.
  StreamConsumer* add_consumer(std::string_view name, UnixMillis now);
  // Removes the consumer and its pending entries.
  void remove_consumer(StreamConsumer& consumer);

  [[nodiscard]] PendingEntry* find_pending(StreamId id) { return pending_.find(id); }
  [[nodiscard]] const PendingEntry* find_pending(StreamId id) const { return pending_.find(id); }
  // Adds an entry to the PELs of the group and of its consumer. The ID must not be pending yet.
  void add_pending(const PendingEntry& entry);
  // The same in two steps, because an RDB file lists the entries before their consumers. Until every entry is
  // assigned, the group may only be loaded further or destroyed.
  void add_unassigned(const PendingEntry& entry) { pending_.insert(entry); }
  void assign(PendingEntry& entry, StreamConsumer& to);
  // Transfers a pending entry to the consumer `to`.
  void reassign(PendingEntry& entry, StreamConsumer& to);
  // Sets the delivery time. If the entry then counts as released by XNACK, it is queued after all other
  // released entries.
  void set_delivered(PendingEntry& entry, UnixMillis time);
  // Returns false if the ID was not pending.
  bool acknowledge(StreamId id);

  // Visits the pending entries until `visit` returns false. Ordinary entries come first, in ID order. Entries
  // released by XNACK follow, in the order of their release. Code that recreates the group must add entries
  // in this order, because nothing else records the order of release.
  void walk_in_restore_order(const std::function<bool(const PendingEntry&)>& visit) const;

  // Returns up to `limit` pending IDs that were last delivered at or before `time`. Entries released by XNACK
  // come first, in the order of their release. The others follow, longest idle first. If `exists` returns
  // false for an ID, this call and later calls omit it. The first call builds an index, so that only groups
  // that use XREADGROUP CLAIM pay for it.
  [[nodiscard]] std::vector<StreamId> find_idle(UnixMillis time, std::size_t limit,
                                                const std::function<bool(StreamId)>& exists) const;

  [[nodiscard]] std::size_t memory() const;
  [[nodiscard]] std::size_t allocations() const;
  // Like ValueObject::defragment_step. It invalidates pointers to consumers and pending entries.
  bool defragment_step(DefragCursor& cursor, Relocator& relocator);

 private:
  struct Release {
    StreamId id;
    std::int64_t rank = 0;  // Replaces the delivery time in `by_delivery_`, and sorts before all real times.
  };

  [[nodiscard]] std::pair<std::int64_t, StreamId> index_key(const PendingEntry& entry) const;
  void add_to_claim_order(const PendingEntry& entry);
  void remove_from_claim_order(const PendingEntry& entry);
  // Returns false if the group's PEL has no run with this number.
  bool defragment_pending(std::size_t run, Relocator& relocator);
  void relocate_consumer(Consumers::iterator& at, Relocator& relocator);

  SortedRuns<PendingEntry> pending_;
  SortedRuns<Release> releases_;
  std::int64_t next_rank_ = INT64_MIN;
  Consumers consumers_;
  using DeliveryIndex = std::set<std::pair<std::int64_t, StreamId>>;
  mutable std::unique_ptr<DeliveryIndex> by_delivery_;
};

using StreamGroups = std::map<std::string, StreamGroup, std::less<>>;

}  // namespace skein
