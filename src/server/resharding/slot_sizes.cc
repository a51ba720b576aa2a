#include "slot_sizes.h"

#include <algorithm>

#include <skein/keyspace/database.h>

namespace skein {

SlotSizes estimate_slot_sizes(const Database& db, const SlotBitmap& slots) {
  constexpr std::size_t kSampledKeys = 8192;
  const std::size_t per_slot =
      std::max<std::size_t>(4, kSampledKeys / std::max<std::size_t>(1, slots.count()));
  SlotSizes sizes;
  std::size_t slots_seen = 0;
  std::uint64_t job = 0;
  slots.for_each([&](Slot slot) {
    if (slots_seen++ % kSlotsPerJob == 0) job = 0;
    const std::size_t count = db.count_in_slot(slot);
    if (count == 0) return;
    std::uint64_t sampled = 0;
    std::uint64_t without_ttl = 0;
    std::uint64_t largest = 0;
    const auto keys = db.entries_in_slot(slot, per_slot);
    for (const Entry* entry : keys) {
      const std::uint64_t bytes = entry->memory();
      sampled += bytes;
      without_ttl += entry->has_expiry() ? 0 : bytes;
      largest = std::max(largest, bytes);
    }
    // Estimate the unsampled keys from the average of the sample. Leave the largest sampled key out of that
    // average, because one large value says little about the other keys.
    const std::uint64_t total =
        sampled + (count > keys.size() ? (sampled - largest) / (keys.size() - 1) * (count - keys.size()) : 0);
    sizes.total += total;
    sizes.without_ttl += static_cast<std::uint64_t>(
        static_cast<double>(total) * static_cast<double>(without_ttl) / static_cast<double>(sampled));
    job += total;
    sizes.largest_job = std::max(sizes.largest_job, job);
  });
  return sizes;
}

}  // namespace skein
