// The table of CLIENT TRACKING: for each key, the clients that have read it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string_view>
#include <utility>

#include <skein/base/random.h>
#include <skein/keyspace/key_ref.h>
#include <skein/keyspace/table/bucket_table.h>

namespace skein {

class TrackedKeys {
 public:
  // One allocation that holds this header, the client IDs and the key's name. The space for IDs doubles when
  // it is full.
  class alignas(std::uint64_t) Record {
   public:
    struct Deleter {
      void operator()(Record* record) const;
    };
    [[nodiscard]] std::string_view key() const;
    // Returns the client IDs in ascending order. There is at least one.
    [[nodiscard]] std::span<const std::uint64_t> readers() const {
      return {reinterpret_cast<const std::uint64_t*>(this + 1), count_};
    }

   private:
    friend class TrackedKeys;
    static Record* create(std::string_view key, std::span<const std::uint64_t> readers);
    std::uint64_t* ids() { return reinterpret_cast<std::uint64_t*>(this + 1); }

    std::uint32_t key_size_;
    std::uint32_t count_;
  };
  using OwnedRecord = std::unique_ptr<Record, Record::Deleter>;

  // `hash_seed` must be the seed with which each KeyRef was hashed.
  explicit TrackedKeys(std::uint64_t hash_seed) : seed_(hash_seed) {}
  // Leaves `other` empty and usable.
  TrackedKeys(TrackedKeys&& other) noexcept
      : seed_(other.seed_), table_(std::move(other.table_)), items_(std::exchange(other.items_, 0)) {}
  ~TrackedKeys();

  [[nodiscard]] std::size_t size() const { return table_.size(); }
  // Returns the number of (client, key) pairs.
  [[nodiscard]] std::size_t items() const { return items_; }

  // Returns false if the client had already read the key. Before a long list of readers grows, the clients
  // for which `is_gone` returns true are removed from it.
  bool add(const KeyRef& key, std::uint64_t client, const std::function<bool(std::uint64_t)>& is_gone);
  // Removes the key and returns its record, or null if the key is not tracked.
  OwnedRecord take(const KeyRef& key);
  // The table must not be empty.
  OwnedRecord take_random(Random& random);

 private:
  [[nodiscard]] BucketTable<Record>::Place find(const KeyRef& key) const;
  OwnedRecord take(std::uint64_t hash, Record* record);

  std::uint64_t seed_;
  BucketTable<Record> table_;
  std::size_t items_ = 0;
};

}  // namespace skein
