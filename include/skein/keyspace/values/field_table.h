// The hash table encoding of large hashes and sets. Each field with its value, or each member, is one
// allocation. It uses the same table as the keyspace (table/bucket_table.h).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include <skein/base/random.h>
#include <skein/keyspace/table/bucket_table.h>
#include <skein/keyspace/values/expiry_queue.h>
#include <skein/keyspace/values/prefetch.h>
#include <skein/keyspace/values/value_object.h>

namespace skein {

class FieldTable final : public ValueObject {
 public:
  struct Field {
    std::string_view name;
    // The value is empty for a set member. Both views are valid until the table changes.
    std::string_view value;
    bool expires = false;

    [[nodiscard]] std::optional<UnixMillis> expiry() const;
  };

  explicit FieldTable(std::uint64_t hash_seed) : seed_(hash_seed) {}
  ~FieldTable() override;

  [[nodiscard]] std::size_t size() const { return table_.size(); }
  [[nodiscard]] std::size_t buckets() const { return table_.bucket_count(); }
  [[nodiscard]] std::optional<Field> find(std::string_view name) const;
  [[nodiscard]] bool has(std::string_view name) const { return find(name).has_value(); }
  // Sets the field's value and expiry, and returns true if the field is new. `value` may point to the field's
  // current value.
  bool put(std::string_view name, std::string_view value = {},
           std::optional<UnixMillis> expiry = std::nullopt);
  // Returns false if the field did not exist.
  bool erase(std::string_view name);
  // Allocates the buckets for `total` fields. Call shrink_to_fit() afterwards if far fewer may have been
  // added.
  void reserve(std::size_t total);
  void shrink_to_fit();

  // Returns the queue of fields that have a TTL, or null if there are none.
  [[nodiscard]] const ExpiryQueue* expiries() const { return expiries_.get(); }
  [[nodiscard]] static Field field_of(const ExpiryQueue::Item& item);

  // Returns a field chosen uniformly at random. The table must not be empty.
  [[nodiscard]] Field pick(Random& random) const;
  void each(const std::function<void(const Field&)>& visit) const;
  // Visits the fields that do not expire before `time`, without reading the others.
  void each_unexpired(UnixMillis time, const std::function<void(const Field&)>& visit) const;
  // Like each(), but stops when `visit` returns false.
  void each_while(const std::function<bool(const Field&)>& visit) const;
  // Scans with the same guarantees as SCAN, until it has visited at least `count` fields or taken 10 *
  // `count` steps. Returns the next cursor, or 0 at the end.
  [[nodiscard]] std::uint64_t scan_some(std::uint64_t cursor, std::size_t count,
                                        const std::function<void(const Field&)>& visit) const;

  [[nodiscard]] std::unique_ptr<ValueObject> copy() const override;
  [[nodiscard]] std::size_t memory() const override;
  [[nodiscard]] std::size_t allocations() const override { return table_.size(); }
  void visit_parts(VisitPart visit) const override;
  [[nodiscard]] std::unique_ptr<FrozenValue> freeze(std::size_t& memory) override;
  bool defragment_step(DefragCursor& cursor, Relocator& relocator) override;
  [[nodiscard]] ValueObject* relocate(Relocator& relocator) override {
    return relocate_bytes(relocator, sizeof *this);
  }
  // Prefetches the field or member named by the first of `args`.
  bool fetch_part(std::span<const std::string_view> args, int step) const override;
  [[nodiscard]] bool exceeds_cache() const override { return buckets() > 2048; }

 private:
  // One field in a single allocation: the lengths, the name, the value and an optional expiry time.
  class Record;
  class Frozen;

  // Frees a record that has left the table, or gives it to the reader if it was pending.
  void discard(Record* record, bool was_pending);
  void track_expiry(const Record& record);
  void untrack_expiry(const Record& record);

  std::uint64_t seed_;
  std::size_t bytes_ = 0;      // The bytes allocated for records, rounded up to allocator size classes.
  BucketTable<Record> table_;  // The table's mark bit is set for records that have no TTL.
  std::unique_ptr<ExpiryQueue> expiries_;
};

}  // namespace skein
