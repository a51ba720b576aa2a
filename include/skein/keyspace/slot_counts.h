// How many keys a database has, and in cluster mode in which slots.
//
// Slots are counted in groups, so that finding the next slot with keys, or one by weight, looks at 128 groups
// and 128 slots, and an insert pays for one addition. A slot's own numbers are its table's.
#pragma once

#include <cstdint>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/random.h>
#include <skein/keyspace/table_set.h>

namespace skein {

class SlotCounts {
 public:
  explicit SlotCounts(bool cluster_mode)
      : keys_of_(cluster_mode ? kGroups : 0), expiring_of_(keys_of_.size()) {}

  [[nodiscard]] std::size_t keys() const { return keys_; }
  // Those with an expiry.
  [[nodiscard]] std::size_t expiring() const { return expiring_; }

  void add(Slot slot, int keys, int expiring) {
    keys_ += static_cast<std::size_t>(keys);
    expiring_ += static_cast<std::size_t>(expiring);
    if (keys_of_.empty()) return;
    keys_of_[slot.value >> kGroupBits] += static_cast<std::uint32_t>(keys);
    expiring_of_[slot.value >> kGroupBits] += static_cast<std::uint32_t>(expiring);
  }

  // In cluster mode. The first slot with keys from `from` on, or kSlotCount.
  [[nodiscard]] std::size_t next_used(const TableSet& tables, std::size_t from) const;
  // In cluster mode, returns the first slot at or after `from` whose group has no keys, or kSlotCount.
  [[nodiscard]] std::size_t next_unused_group(std::size_t from) const;
  // In cluster mode. The first slot from `from` on whose group has a key with an expiry, or kSlotCount.
  [[nodiscard]] std::size_t next_expiring_group(std::size_t from) const;
  // The table of a key that chance picks, or of one with an expiry; there are some.
  [[nodiscard]] std::size_t pick(const TableSet& tables, bool expiring_only, Random& random) const;

 private:
  static constexpr int kGroupBits = 7;
  static constexpr std::size_t kGroups = kSlotCount >> kGroupBits;

  std::size_t keys_ = 0;
  std::size_t expiring_ = 0;
  std::vector<std::uint32_t> keys_of_;  // by group; empty outside cluster mode
  std::vector<std::uint32_t> expiring_of_;
};

}  // namespace skein
