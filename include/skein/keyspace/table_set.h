// The tables of a database: one, or one a slot, then with the buckets of small ones side by side.
//
// Knows no keys: whoever hashes them says which table. An insert or erase in one table may move the
// buckets of another, so a place is good until the next of them in the whole set.
#pragma once

#include <memory>
#include <utility>

#include <skein/base/assert.h>
#include <skein/base/ids.h>
#include <skein/keyspace/bucket_shelves.h>
#include <skein/keyspace/entry.h>
#include <skein/keyspace/table/bucket_table.h>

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
    } else {
      own_[table].insert(hash, entry, entry->has_expiry(), rehash, ShelvedArrays{*this, table});
    }
  }
  void erase(std::size_t table, std::uint64_t hash, const Entry* entry) {
    if (is_single()) {
      own_[table].erase(hash, entry);
    } else {
      own_[table].erase(hash, entry, ShelvedArrays{*this, table});
    }
  }
  void replace(std::size_t table, Table::Place place, Entry* entry) {
    own_[table].replace(place, entry, entry->has_expiry());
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
};

}  // namespace skein
