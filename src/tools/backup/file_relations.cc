#include "file_relations.h"

#include <algorithm>

#include <skein/cluster/topology/slot_ranges.h>

namespace skein {

namespace {

FileAge age_from(std::strong_ordering order) {
  if (std::is_eq(order)) return FileAge::kUndecided;
  return std::is_gt(order) ? FileAge::kNewer : FileAge::kOlder;
}

FileAge settle_equal_positions(const DumpSummary& file, const DumpSummary& other) {
  const DatasetPosition& ours = file.position;
  const DatasetPosition& theirs = other.position;
  if (ours.id == theirs.id && file.is_position_exact && other.is_position_exact) return FileAge::kEqual;
  if (ours.version && theirs.version && ours.version != theirs.version)
    return age_from(ours.version->generation <=> theirs.version->generation);
  if (file.owned && other.owned) return age_from(file.owned->time.value <=> other.owned->time.value);
  if (file.created.value == 0 || other.created.value == 0) return FileAge::kUndecided;
  return age_from(file.created.value <=> other.created.value);
}

// redis-cli --functions-rdb writes a file with the server's position and none of its keys.
bool may_omit_keys(const DumpSummary& file) {
  return file.keys == 0 && !file.libraries.empty() && !file.owned && file.created.value != 0;
}

// Returns the length of the longest run of `slots` that no member of `others` interrupts.
std::size_t longest_exclusive_run(const SlotBitmap& slots, const SlotBitmap& others) {
  std::size_t longest = 0;
  std::size_t run = 0;
  (slots | others).for_each([&](Slot slot) {
    run = others.has(slot) ? 0 : run + 1;
    longest = std::max(longest, run);
  });
  return longest;
}

// Returns whether each file's keys lie outside the other's slots. A file that does not record its slots may
// have had all between its first and its last key.
bool have_separate_slots(const DumpSummary& file, const DumpSummary& other) {
  const SlotBitmap& ours = file.used_slots;
  const SlotBitmap& theirs = other.used_slots;
  if (file.owned) return (file.owned->slots & theirs).empty();
  if (other.owned) return (other.owned->slots & ours).empty();
  return longest_exclusive_run(ours, theirs) == ours.count() &&
         longest_exclusive_run(theirs, ours) == theirs.count();
}

}  // namespace

FileAge compare_files(const DumpSummary& file, const DumpSummary& other) {
  DatasetPosition ours = file.position;
  DatasetPosition theirs = other.position;
  // Without a backlog, writes may not advance the offset. A later generation would then look like a mere
  // prefix of its ancestor, so only the versions are compared.
  const bool are_of_one_shard =
      ours.version && theirs.version && ours.version->shard_hash == theirs.version->shard_hash;
  if (!(file.is_position_exact && other.is_position_exact) && are_of_one_shard) {
    ours.ancestors.clear();
    theirs.ancestors.clear();
  }
  const DatasetOrder order = compare_datasets(ours, theirs);
  if (order == DatasetOrder::kUnrelated) return FileAge::kUnrelated;
  // Without versions, a branch may come from a test server or a detached replica as well as from a failover.
  const bool has_diverged = order == DatasetOrder::kDivergedNewer || order == DatasetOrder::kDivergedOlder;
  if (has_diverged && !are_of_one_shard) return FileAge::kUndecided;
  FileAge age = is_newer(order) ? FileAge::kNewer : FileAge::kOlder;
  if (order == DatasetOrder::kSame) age = settle_equal_positions(file, other);
  if ((age == FileAge::kNewer && may_omit_keys(file) && other.keys > 0) ||
      (age == FileAge::kOlder && may_omit_keys(other) && file.keys > 0))
    return FileAge::kUndecided;
  return age;
}

bool are_of_one_cluster(const DumpSummary& file, const DumpSummary& other) {
  return file.owned && other.owned && file.owned->is_same_cluster(*other.owned);
}

bool are_different_shards(const DumpSummary& file, const DumpSummary& other) {
  if (file.owned && other.owned) return are_of_one_cluster(file, other);
  // Unrelated versions name different shards. It remains to rule out an earlier cluster with the same layout.
  if (file.position.version && other.position.version && have_separate_slots(file, other)) return true;
  return has_exclusive_range(file.used_slots, other.used_slots) &&
         has_exclusive_range(other.used_slots, file.used_slots);
}

bool has_exclusive_range(const SlotBitmap& slots, const SlotBitmap& others) {
  // CRC16 maps numbered keys to regular patterns, which can look as unlikely as 1e-10. Two shards pass this
  // limit with 27 used slots each.
  constexpr double kMaxChance = 1e-13;
  const std::size_t exclusive = (slots - others).count();
  const std::size_t total = exclusive + others.count();
  const std::size_t run = longest_exclusive_run(slots, others);
  auto chance = static_cast<double>(total - exclusive + 1);
  for (std::size_t i = 0; i < run && chance >= kMaxChance; ++i)
    chance *= static_cast<double>(exclusive - i) / static_cast<double>(total - i);
  return chance < kMaxChance;
}

std::size_t count_common_samples(const DumpSummary& file, const DumpSummary& other, const SlotBitmap& slots) {
  std::size_t common = 0;
  (slots & file.used_slots & other.used_slots).for_each([&](Slot slot) {
    if (file.key_samples[slot.value] == other.key_samples[slot.value]) ++common;
  });
  return common;
}

}  // namespace skein
