// Estimates how much memory the keys of a set of slots use.
#pragma once

#include <skein/services/slot_migration_actions.h>

namespace skein {

class Database;

// CLUSTER REBALANCE and CLUSTER DRAIN move at most this many slots in one migration job. The limit bounds the
// data that both shards hold at once, and the work that a failed job wastes.
inline constexpr std::size_t kSlotsPerJob = 512;

// Estimates the memory that the keys in `slots` use, from a bounded sample of keys. The estimate tends to be
// low, because it leaves out the hash tables.
[[nodiscard]] SlotSizes estimate_slot_sizes(const Database& db, const SlotBitmap& slots);

}  // namespace skein
