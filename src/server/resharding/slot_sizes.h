// Estimates how much memory the keys of a set of slots use.
#pragma once

#include <skein/services/slot_migration_actions.h>

namespace skein {

class Database;

// The size of the jobs of CLUSTER REBALANCE and CLUSTER DRAIN. It limits the memory that both shards hold at
// once, and the work that a failed job wastes.
inline constexpr std::size_t kSlotsPerJob = 512;

// Samples a bounded number of keys. The estimate tends to be low, because it leaves out the hash tables.
[[nodiscard]] SlotSizes estimate_slot_sizes(const Database& db, const SlotBitmap& slots);

}  // namespace skein
