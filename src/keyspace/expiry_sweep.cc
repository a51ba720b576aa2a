#include <skein/keyspace/expiry_sweep.h>

#include <algorithm>

namespace skein {

// They cover several buckets each, which do not lie side by side.
bool ExpirySweep::goes_by_hints(const TableSet& tables) const {
  constexpr std::size_t kRare = 32;  // buckets for each key with an expiry
  return tables.count() == 1 && hints_ != nullptr && tables[0].bucket_count() >= kHints &&
         tables[0].marked() < tables[0].bucket_count() / kRare;
}

template <typename Look>
bool ExpirySweep::follow_hints(const TableSet::Table& table, std::size_t buckets, Look&& look) {
  for (; bucket_ < kHints; ++bucket_) {
    if (!hints_->test(bucket_)) continue;
    if (buckets == 0) return false;
    bool is_right = false;
    for (std::size_t i = bucket_; i < table.bucket_count(); i += kHints) {
      table.sweep_marked(static_cast<std::uint32_t>(i), 1, [&](const Entry& entry) {
        is_right = true;
        look(entry);
      });
      buckets -= buckets > 0 ? 1 : 0;
    }
    if (!is_right) hints_->reset(bucket_);
  }
  bucket_ = 0;
  return true;
}

std::vector<std::string> ExpirySweep::go_on(const TableSet& tables, const SlotCounts& counts,
                                            std::size_t buckets, UnixMillis now, const HiddenSlots& hidden) {
  std::vector<std::string> expired;
  double ttl_sum = 0;  // two keys may each live to the end of time
  std::int64_t ttl_count = 0;
  const auto look = [&](const Entry& entry) {
    if (entry.expired_at(now)) {
      expired.emplace_back(entry.key());
    } else {
      ttl_sum += static_cast<double>((entry.expiry() - now).count());
      ++ttl_count;
    }
  };
  // One full round at most: whoever calls in a loop decides how often.
  std::size_t slots_left = tables.count();
  if (goes_by_hints(tables)) {
    bucket_ %= kHints;
    rounds_ += follow_hints(tables[0], buckets, look) ? 1 : 0;
    slots_left = 0;
  }
  while (buckets > 0 && slots_left > 0) {
    const std::size_t next = tables.count() > 1 ? counts.next_expiring_group(slot_) : slot_;
    if (next != slot_) {
      slots_left -= std::min<std::size_t>(slots_left, next - slot_);
      rounds_ += next >= tables.count() ? 1 : 0;
      slot_ = static_cast<std::uint32_t>(next % tables.count());
      bucket_ = 0;
      continue;
    }
    const TableSet::Table& here = tables[slot_];
    if (here.marked() > 0 && !hidden.has(Slot{static_cast<std::uint16_t>(slot_)})) {
      const auto step = static_cast<std::uint32_t>(std::min<std::size_t>(buckets, 64));
      const std::uint32_t start = bucket_;
      bucket_ = here.sweep_marked(start, step, look);
      buckets -= std::min<std::size_t>(buckets, (bucket_ != 0 ? bucket_ : here.bucket_count()) - start);
      if (bucket_ != 0) continue;
    }
    bucket_ = 0;
    slot_ = static_cast<std::uint32_t>((slot_ + 1) % tables.count());
    rounds_ += slot_ == 0 ? 1 : 0;
    --slots_left;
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
