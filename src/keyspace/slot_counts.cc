#include <skein/keyspace/slot_counts.h>

namespace skein {

std::size_t SlotCounts::next_used(const TableSet& tables, std::size_t from) const {
  while (from < kSlotCount) {
    const std::size_t group = from >> kGroupBits;
    if (keys_of_[group] == 0) {
      from = (group + 1) << kGroupBits;
    } else if (tables[from].size() == 0) {
      ++from;
    } else {
      return from;
    }
  }
  return kSlotCount;
}

std::size_t SlotCounts::next_unused_group(std::size_t from) const {
  while (from < kSlotCount && keys_of_[from >> kGroupBits] != 0)
    from = ((from >> kGroupBits) + 1) << kGroupBits;
  return from;
}

std::size_t SlotCounts::next_expiring_group(std::size_t from) const {
  while (from < kSlotCount && expiring_of_[from >> kGroupBits] == 0)
    from = ((from >> kGroupBits) + 1) << kGroupBits;
  return from;
}

std::size_t SlotCounts::pick(const TableSet& tables, bool expiring_only, Random& random) const {
  if (keys_of_.empty()) return 0;
  const auto& groups = expiring_only ? expiring_of_ : keys_of_;
  const auto keys_in = [&](std::size_t slot) {
    return expiring_only ? tables[slot].marked() : tables[slot].size();
  };
  std::uint64_t rank = random.below(expiring_only ? expiring_ : keys_);
  std::size_t group = 0;
  while (rank >= groups[group]) rank -= groups[group++];
  std::size_t slot = group << kGroupBits;
  while (rank >= keys_in(slot)) rank -= keys_in(slot++);
  return slot;
}

}  // namespace skein
