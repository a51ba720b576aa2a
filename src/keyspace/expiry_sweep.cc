#include <skein/keyspace/expiry_sweep.h>

#include <algorithm>
#include <utility>

namespace skein {

template <typename Visit>
bool ExpirySweep::advance(TableSet& tables, const SlotCounts& counts, std::size_t buckets,
                          const HiddenSlots& hidden, Visit&& visit) {
  while (slot_ < tables.count()) {
    if (tables[slot_].marked() > 0) {
      const std::uint32_t groups = tables[slot_].group_count();
      const bool is_hidden = hidden.has(Slot{static_cast<std::uint16_t>(slot_)});
      // A shrinking table moves keys to groups that were already scanned. If this round can miss a key, it
      // must not raise the bound.
      if (is_hidden || (group_ > 0 && groups < group_count_)) note(earliest_);
      group_count_ = groups;
      tables.prefetch_ahead_of(slot_);
      group_ = is_hidden ? groups : tables.walk_expiring(slot_, group_, groups, buckets, visit);
      if (group_ < groups) return false;
    }
    group_ = 0;
    slot_ = tables.count() > 1 ? counts.next_expiring_group(slot_ + 1) : 1;
  }
  slot_ = 0;
  return true;
}

std::vector<Entry*> ExpirySweep::go_on(TableSet& tables, const SlotCounts& counts, std::size_t buckets,
                                       UnixMillis now, const HiddenSlots& hidden) {
  std::vector<Entry*> expired;
  double ttl_sum = 0;  // two keys may each live to the end of time
  std::int64_t ttl_count = 0;
  const auto look = [&](Entry& entry) {
    note(entry.expiry());
    if (entry.expired_at(now)) {
      expired.push_back(&entry);
    } else {
      ttl_sum += static_cast<double>((entry.expiry() - now).count());
      ++ttl_count;
    }
  };
  bool is_round_over = false;
  visit_prefetched<Entry>(
      [&](const auto& add) { is_round_over = advance(tables, counts, buckets, hidden, add); }, look);
  if (is_round_over) {
    ++rounds_;
    earliest_ = std::exchange(earliest_in_round_, kNever);
  }
  if (const std::size_t seen = expired.size() + static_cast<std::size_t>(ttl_count); seen > 0) {
    constexpr double kNews = 0.05;  // against what was known before, as redis weighs it
    stale_share_ += kNews * (static_cast<double>(expired.size()) / static_cast<double>(seen) - stale_share_);
  }
  if (ttl_count > 0)
    average_ttl_ = static_cast<std::int64_t>(std::min(ttl_sum / static_cast<double>(ttl_count), 9.2e18));
  return expired;
}

}  // namespace skein
