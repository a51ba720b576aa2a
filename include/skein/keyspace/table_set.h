// The tables of a database: one, or one a slot, then with the buckets of small ones side by side.
//
// Knows no keys: whoever hashes them says which table. An insert or erase in one table may move the
// buckets of another, so a place is good until the next of them in the whole set.
#pragma once

#include <memory>
#include <span>
#include <utility>
#include <vector>

#include <skein/base/assert.h>
#include <skein/base/ids.h>
#include <skein/keyspace/bucket_shelves.h>
#include <skein/keyspace/entry.h>
#include <skein/keyspace/table/bucket_table.h>
#include <skein/keyspace/table/prefetch_queue.h>
#include <skein/keyspace/ttl_hints.h>

namespace skein {

class TableSet {
 public:
  using Table = BucketTable<Entry>;
  static_assert(Table::kSegmented == BucketShelves::kLengths);

  explicit TableSet(std::size_t tables) : tables_(untouched()), count_(tables) {
    SKEIN_ASSERT(tables <= kSlotCount);
  }
  TableSet(TableSet&& other) noexcept : TableSet(0) { swap(other); }
  TableSet& operator=(TableSet&&) = delete;
  // Frees the buckets, not the entries.
  ~TableSet() {
    if (own_ == nullptr || is_single()) return;
    // Their arrays go with the shelves.
    for (std::size_t i = 0; i < count_; ++i) own_[i].clear(LeftArrays{});
  }
  void swap(TableSet& other) noexcept {
    shelves_.swap(other.shelves_);
    own_.swap(other.own_);
    std::swap(tables_, other.tables_);
    std::swap(count_, other.count_);
    std::swap(hints_, other.hints_);
    pending_.swap(other.pending_);
  }

  [[nodiscard]] std::size_t count() const { return count_; }
  [[nodiscard]] const Table& operator[](std::size_t table) const { return tables_[table]; }
  [[nodiscard]] const Table* begin() const { return tables_; }
  [[nodiscard]] const Table* end() const { return tables_ + count_; }

  template <typename Rehash>
  void insert(std::size_t table, std::uint64_t hash, Entry* entry, Rehash&& rehash) {
    if (own_ == nullptr) [[unlikely]]
      make_own();
    if (is_single()) {
      own_[table].insert(hash, entry, entry->has_expiry(), rehash);
      if (entry->has_expiry()) hints_.add(hash, own_[0].bucket_count());
    } else {
      own_[table].insert(hash, entry, entry->has_expiry(), rehash, ShelvedArrays{*this, table});
    }
  }
  // erase(), clear() and replace() return true if they have removed a pending entry, which a snapshot should
  // have taken first.
  [[nodiscard]] bool erase(std::size_t table, std::uint64_t hash, const Entry* entry) {
    const bool was_pending = is_single() ? own_[table].erase(hash, entry)
                                         : own_[table].erase(hash, entry, ShelvedArrays{*this, table});
    return was_pending && count_taken(table, 1);
  }
  // Empties one of several tables, without freeing its entries.
  [[nodiscard]] bool clear(std::size_t table) {
    own_[table].clear(ShelvedArrays{*this, table});
    return pending_ != nullptr && count_taken(table, pending_->counts[table]);
  }
  [[nodiscard]] bool replace(std::size_t table, std::uint64_t hash, Table::Place place, Entry* entry) {
    const bool was_pending = own_[table].replace(place, entry, entry->has_expiry());
    if (entry->has_expiry() && is_single()) hints_.add(hash, own_[0].bucket_count());
    return was_pending && count_taken(table, 1);
  }

  // Makes the entries of these slots pending, or all entries if there are no slots, and returns their number.
  // `database` is remembered, because SWAPDB or a flush can move the tables. Requires !has_pending().
  std::size_t mark_pending(int database, std::span<const Slot> slots) {
    if (own_ == nullptr) return 0;
    pending_ = std::make_unique<Pending>(database, std::vector<std::size_t>(count_));
    const auto mark = [&](std::size_t table) {
      own_[table].mark_pending();
      pending_->total += pending_->counts[table] = own_[table].size();
    };
    for (const Slot slot : slots) mark(slot.value);
    for (std::size_t table = 0; slots.empty() && table < count_; ++table) mark(table);
    return pending_->total;
  }
  [[nodiscard]] bool has_pending() const { return pending_ != nullptr && pending_->total > 0; }
  // Requires an earlier mark_pending().
  [[nodiscard]] int pending_database() const { return pending_->database; }
  void clear_pending() {
    if (has_pending()) walk_pending(SIZE_MAX, [](const Entry&) {});
    pending_.reset();
  }
  // Returns whether the entry was pending. It is not pending afterwards, and nothing moves.
  bool take_pending(std::size_t table, Table::Place place) {
    return own_[table].take_pending(place) && count_taken(table, 1);
  }
  // Takes and visits the pending entries of up to this many buckets. `visit` must not change the tables.
  template <typename Visit>
  void walk_pending(std::size_t buckets, Visit&& visit) {
    const auto each = [&](const auto& add) {
      for (Pending& walk = *pending_; buckets > 0 && walk.total > 0; --buckets) {
        for (; walk.counts[walk.table] == 0; walk.bucket = 0) prefetch_ahead_of(++walk.table);
        walk.bucket = own_[walk.table].take_pending_in(walk.bucket, [&](Entry& entry) {
          count_taken(walk.table, 1);
          add(entry);
        });
      }
    };
    visit_prefetched<Entry>(each, visit);
  }

  // A walk over many tables calls this for each of them, to prefetch the buckets of a later one.
  void prefetch_ahead_of(std::size_t table) const {
    constexpr std::size_t kTablesAhead = 4;
    if (table + kTablesAhead < count_) tables_[table + kTablesAhead].prefetch_walk();
  }
  // Visits the entries of the tables in [first, end), with prefetching. The tables must not change meanwhile,
  // but `visit` may free the entries if the tables are not used afterwards.
  template <typename Visit>
  void walk(std::size_t first, std::size_t end, Visit&& visit) const {
    if (own_ == nullptr) return;
    const auto each = [&](const auto& add) {
      for (std::size_t table = first; table < end; ++table) {
        if (tables_[table].size() == 0) continue;
        prefetch_ahead_of(table);
        tables_[table].for_each(add);
      }
    };
    visit_prefetched<Entry>(each, visit);
  }
  // Visits the entries with a TTL in one table's bucket groups [group, end), without reading them. Each
  // bucket is subtracted from `budget`, and the walk stops when that is 0. Returns the group at which to
  // continue, which is at least `end` if the walk is complete.
  template <typename Visit>
  std::uint32_t walk_expiring(std::size_t table, std::uint32_t group, std::uint32_t end, std::size_t& budget,
                              Visit&& visit) {
    const Table& keys = tables_[table];
    const bool has_hints = is_single() && hints_.fit(keys.bucket_count());
    const auto skip_empty = [&](std::uint32_t from) { return has_hints ? hints_.next(from) : from; };
    for (group = skip_empty(group); group < end && budget > 0;) {
      const std::uint32_t next = skip_empty(group + 1);
      if (next < end) keys.prefetch_group(next);
      bool has_found = false;
      for (std::size_t i = group; i < keys.bucket_count(); i += keys.group_count()) {
        if (keys.visit_marked(static_cast<std::uint32_t>(i), visit)) has_found = true;
        if (budget > 0) --budget;
      }
      if (has_hints && !has_found) hints_.clear(group);
      group = next;
    }
    return group;
  }

  // Shelves keep their arrays compact, so only a single table's array is moved.
  template <typename Move>
  std::uint32_t defragment_step(std::size_t table, std::uint32_t bucket, Relocator& relocator, Move&& move) {
    return own_ == nullptr ? 0 : own_[table].defragment_step(bucket, relocator, is_single(), move);
  }

  // For a set of one table alone: of many it is not known how keys spread over them.
  template <typename Rehash>
  void reserve(std::size_t keys, Rehash&& rehash) {
    if (!is_single()) return;
    if (own_ == nullptr) make_own();
    own_[0].reserve(keys, rehash);
  }
  void shrink_to_fit() {
    if (is_single() && own_ != nullptr) own_[0].shrink_to_fit();
  }

 private:
  struct Pending {
    int database;
    std::vector<std::size_t> counts;  // The number of pending entries in each table.
    std::size_t total = 0;
    // The position of walk_pending().
    std::size_t table = 0;
    std::uint32_t bucket = 0;
  };
  // Returns whether there were any.
  bool count_taken(std::size_t table, std::size_t entries) {
    pending_->counts[table] -= entries;
    pending_->total -= entries;
    return entries > 0;
  }

  struct ShelvedArrays {
    TableSet& set;
    std::size_t table;
    Bucket* resize(Bucket* array, std::uint32_t from, std::uint32_t to, std::uint32_t used) const {
      const auto [resized, moved] =
          set.shelves_->resize(static_cast<std::uint16_t>(table), array, from, to, used);
      if (moved) set.own_[moved->owner].moved_to(moved->to);
      return resized;
    }
  };
  struct LeftArrays {
    static Bucket* resize(Bucket*, std::uint32_t, std::uint32_t, std::uint32_t) { return nullptr; }
  };

  // Sets that never had a key share their empty tables: half a MiB for each of a cluster node's databases, of
  // which it uses one.
  static const Table* untouched() {
    static const auto tables = std::make_unique<const Table[]>(kSlotCount);
    return tables.get();
  }
  void make_own() {
    own_ = std::make_unique<Table[]>(count_);
    tables_ = own_.get();
    if (!is_single()) shelves_ = std::make_unique<BucketShelves>(count_);
  }
  [[nodiscard]] bool is_single() const { return count_ == 1; }

  std::unique_ptr<BucketShelves> shelves_;  // null with one table, and before the first key
  std::unique_ptr<Table[]> own_;            // null before the first key
  const Table* tables_;                     // to be read
  std::size_t count_;
  TtlHints hints_;  // Only for a single table. In cluster mode, SlotCounts serves this purpose.
  std::unique_ptr<Pending> pending_;  // Null without a snapshot.
};

}  // namespace skein
