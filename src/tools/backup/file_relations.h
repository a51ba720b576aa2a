// Decides which of two data files is newer, and whether they are from different shards.
// Does no I/O. See src/tools/README.md#the-restore-plan.
#pragma once

#include "dump_scanner.h"

namespace skein {

enum class FileAge : std::uint8_t {
  kOlder,
  kEqual,
  kNewer,
  kUndecided,  // The files are copies of one dataset, but may differ.
  kUnrelated,
};

// Applies compare_datasets, and settles the ties of files whose offsets do not count every write.
[[nodiscard]] FileAge compare_files(const DumpSummary& file, const DumpSummary& other);

// Returns whether both files record their slots, and are from one cluster.
[[nodiscard]] bool are_of_one_cluster(const DumpSummary& file, const DumpSummary& other);
// Returns whether two unrelated files are provably from different shards.
[[nodiscard]] bool are_different_shards(const DumpSummary& file, const DumpSummary& other);

// Returns whether `slots` has more members in a range that `others` avoids than chance can explain. Keys hash
// to random slots, whereas shards own ranges.
[[nodiscard]] bool has_exclusive_range(const SlotBitmap& slots, const SlotBitmap& others);

// Counts the given slots in which both files have the same sampled key.
[[nodiscard]] std::size_t count_common_samples(const DumpSummary& file, const DumpSummary& other,
                                               const SlotBitmap& slots);

}  // namespace skein
