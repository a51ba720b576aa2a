// Fields of a large hash with their values, or members of a large set: one allocation each, in no order.
//
// Found through the same table as keys (table/bucket_table.h). Small ones are packed bytes in their entry.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include <skein/base/random.h>
#include <skein/keyspace/table/bucket_table.h>
#include <skein/keyspace/values/expiry_queue.h>
#include <skein/keyspace/values/value_object.h>

namespace skein {

class FieldTable final : public ValueObject {
 public:
  struct Field {
    std::string_view name;
    std::string_view value;  // none of a set's member; both good until the table changes
    bool expires = false;

    [[nodiscard]] std::optional<UnixMillis> expiry() const;
  };

  explicit FieldTable(std::uint64_t hash_seed) : seed_(hash_seed) {}
  ~FieldTable() override;

  [[nodiscard]] std::size_t size() const { return table_.size(); }
  [[nodiscard]] std::size_t buckets() const { return table_.bucket_count(); }
  [[nodiscard]] std::optional<Field> find(std::string_view name) const;
  [[nodiscard]] bool has(std::string_view name) const { return find(name).has_value(); }
  // False when the field was there already, which has the new value and expiry then. `value` may be its old
  // one.
  bool put(std::string_view name, std::string_view value = {},
           std::optional<UnixMillis> expiry = std::nullopt);
  // False when it was not there.
  bool erase(std::string_view name);

  // The fields that have an expiry, or null where none has.
  [[nodiscard]] const ExpiryQueue* expiries() const { return expiries_.get(); }
  [[nodiscard]] static Field field_of(const ExpiryQueue::Item& item);

  // Each with the same odds. Not of an empty table.
  [[nodiscard]] Field pick(Random& random) const;
  void each(const std::function<void(const Field&)>& visit) const;
  // Visits the fields that do not expire before `time`, without reading the others.
  void each_unexpired(UnixMillis time, const std::function<void(const Field&)>& visit) const;
  // Until it says false.
  void each_while(const std::function<bool(const Field&)>& visit) const;
  // One step of a scan with SCAN's guarantee; returns the next cursor, 0 at the end.
  [[nodiscard]] std::uint64_t scan(std::uint64_t cursor,
                                   const std::function<void(const Field&)>& visit) const;
  // As many steps as hand out `count`, or a few more; fewer where there is little in many buckets.
  [[nodiscard]] std::uint64_t scan_some(std::uint64_t cursor, std::size_t count,
                                        const std::function<void(const Field&)>& visit) const;

  [[nodiscard]] std::unique_ptr<ValueObject> copy() const override;
  [[nodiscard]] std::size_t memory() const override;
  [[nodiscard]] std::size_t allocations() const override { return table_.size(); }
  std::uint64_t defragment_step(std::uint64_t cursor, Relocator& relocator) override;
  [[nodiscard]] std::size_t relocatable_size() const override { return sizeof *this; }
  // Fields and members come first.
  bool fetch_part(std::span<const std::string_view> words, int step) const override;

 private:
  // Sizes, then the bytes of both, then the expiry.
  class Record;

  void enlist(const Record& record);
  void unlist(const Record& record);

  std::uint64_t seed_;
  std::size_t bytes_ = 0;      // of records, in size classes
  BucketTable<Record> table_;  // A record is marked if it has no expiry.
  std::unique_ptr<ExpiryQueue> expiries_;
};

}  // namespace skein
