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

namespace skein {

struct StreamConsumer {
  struct PendingId {
    StreamId id;
  };
  std::string name;
  UnixMillis seen{};      // The last time that the consumer tried to read or claim entries.
  UnixMillis active{-1};  // The last time that the consumer received an entry, or -1.
  SortedRuns<PendingId> pending;

  // Redis 8.8 keeps the entries that XNACK released without an owner, which Redis 7.0 cannot store. Here they
  // belong to a placeholder with an empty name, whose `seen` time is 0 and which replies do not list.
  [[nodiscard]] bool is_placeholder() const { return name.empty() && seen == UnixMillis{}; }
};

struct PendingEntry {
  StreamId id;
  StreamConsumer* consumer = nullptr;
  UnixMillis delivered{};  // The last delivery. In a group, change it only with `set_delivered`.
  std::uint64_t deliveries = 1;

  // XNACK leaves an entry in this state, and so does the XCLAIM that it is propagated as.
  [[nodiscard]] bool is_released() const { return delivered == UnixMillis{} && consumer->name.empty(); }

  // An entry that XNACK released counts as idle for any length of time.
  [[nodiscard]] bool has_idled(std::int64_t millis, UnixMillis now) const {
    return millis == 0 || now.value - delivered.value >= millis || consumer->is_placeholder();
  }
};

class StreamGroup {
 public:
  using Consumers = std::map<std::string, StreamConsumer, std::less<>>;

  StreamGroup() = default;
  StreamGroup(const StreamGroup& other);
  StreamGroup& operator=(const StreamGroup&) = delete;

  StreamId last_id;  // The ID of the last entry delivered to the group.
  // The number of entries ever added to the stream up to `last_id`, if known.
  std::optional<std::uint64_t> entries_read;

  [[nodiscard]] const SortedRuns<PendingEntry>& pending() const { return pending_; }
  [[nodiscard]] const Consumers& consumers() const { return consumers_; }
  [[nodiscard]] StreamConsumer* find_consumer(std::string_view name);
  // Returns the number of consumers without the placeholder.
  [[nodiscard]] std::size_t count_consumers() const;
  // Returns the consumer with an empty name, which is created as a placeholder if there is none.
  StreamConsumer& placeholder();
  // Returns null if the consumer already exists. Adding the empty name turns the XNACK placeholder into a
  // real consumer.
  StreamConsumer* add_consumer(std::string_view name, UnixMillis now);
  // Removes the consumer and its pending entries.
  void remove_consumer(StreamConsumer& consumer);

  [[nodiscard]] PendingEntry* find_pending(StreamId id) { return pending_.find(id); }
  // Adds an entry to the PELs of the group and of its consumer. The ID must not be pending yet.
  void add_pending(const PendingEntry& entry);
  // Transfers a pending entry to the consumer `to`.
  void reassign(PendingEntry& entry, StreamConsumer& to);
  // Sets the delivery time. If the entry then counts as released by XNACK, it is queued after all other
  // released entries.
  void set_delivered(PendingEntry& entry, UnixMillis time);
  // Returns false if the ID was not pending.
  bool acknowledge(StreamId id);

  // Visits the pending entries until `visit` returns false: the released ones last and in the order of their
  // release, and the others in ID order. Code that recreates the group must add them in this order, because
  // neither files nor commands record the order of release in any other way.
  void walk_in_restore_order(const std::function<bool(const PendingEntry&)>& visit) const;

  // Returns up to `limit` pending IDs that were last delivered at or before `time`: first the released
  // entries in the order of their release, and then the longest idle. IDs for which `exists` returns false
  // are left out, now and in later calls. The first call builds an index, so that only groups that use
  // XREADGROUP CLAIM pay for it.
  [[nodiscard]] std::vector<StreamId> find_idle(UnixMillis time, std::size_t limit,
                                                const std::function<bool(StreamId)>& exists);

  [[nodiscard]] std::size_t memory() const;
  [[nodiscard]] std::size_t allocations() const;

 private:
  struct Release {
    StreamId id;
    std::int64_t rank = 0;  // Replaces the delivery time in `by_delivery_`, and sorts before all real times.
  };

  [[nodiscard]] std::pair<std::int64_t, StreamId> index_key(const PendingEntry& entry) const;
  void add_to_claim_order(const PendingEntry& entry);
  void remove_from_claim_order(const PendingEntry& entry);

  SortedRuns<PendingEntry> pending_;
  SortedRuns<Release> releases_;
  std::int64_t next_rank_ = INT64_MIN;
  Consumers consumers_;
  using DeliveryIndex = std::set<std::pair<std::int64_t, StreamId>>;
  std::unique_ptr<DeliveryIndex> by_delivery_;
};

using StreamGroups = std::map<std::string, StreamGroup, std::less<>>;

}  // namespace skein
