#include "dump_scanner.h"

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/checksums.h>
#include <skein/cluster/node/rules/recovery_points.h>
#include <skein/cluster/node/types/migration_marks.h>
#include <skein/cluster/topology/slot_ranges.h>
#include <skein/persist/rdb_writer.h>
#include <skein/server/restore_marker.h>

#include "completeness.h"
#include "progress.h"

namespace skein {

void DumpSummary::count_bytes(std::string_view more) {
  bytes += more.size();
  crc32c = skein::crc32c(crc32c, more);
}

void DumpSummary::count_key(int db, const Entry& entry, UnixMillis now) {
  ++keys;
  if (entry.expired_at(now)) {
    ++expired_keys;
    return;
  }
  databases.insert(db);
  const Slot slot = slot_of_key(entry.key());
  used_slots.set(slot);
  key_samples.resize(kSlotCount);
  key_samples[slot.value] =
      std::max(key_samples[slot.value], skein::crc32c(static_cast<std::uint32_t>(db), entry.key()));
  if (is_module_type(entry.type())) module_slots[module_of(entry.type())].set(slot);
  for (const std::string_view key : backup::kMarkers) {
    if (db == 0 && entry.key() == key) marker = key;
  }
}

void DumpSummary::set_position(const RdbFacts& facts) {
  // A kept copy of some slots has no position, and its other fields describe the whole node.
  const auto& end = facts.position();
  if (!end) return;
  const DataStamp stamp{end->id, end->offset, facts.last_write.value_or(end->offset)};
  const DataStamp ranked = RecoveryPoints::parse(facts.recovery_points).ranked(stamp);
  position =
      ranked == stamp ? DatasetPosition::of(stamp, facts.known_ancestors()) : DatasetPosition::of(ranked);
  is_position_exact = facts.replication.has_value();
  owned = SavedSlots::parse(facts.saved_slots);
  const auto marks = parse_migration_marks(facts.slot_migration);
  if (!marks) return;
  hidden_slots = marks->leftovers;
  if (marks->phase == MigrationPhase::kImporting || marks->phase == MigrationPhase::kImported)
    hidden_slots = hidden_slots | marks->slots;
  if (owned) hidden_slots = hidden_slots - owned->slots;
}

void warn_of_unfinished_restore(std::string_view origin, const DumpSummary& summary,
                                Completeness& completeness) {
  if (summary.marker.empty()) return;
  completeness.mark_incomplete();
  print_warning(fmt::format("{} has the key {}, so its data comes from an unfinished {} and may lack keys",
                            origin, summary.marker,
                            summary.marker == backup::kCopyMarker ? "copy" : "restore"));
}

DumpScanner::DumpScanner(const SlotBitmap& slots, UnixMillis now,
                         std::function<void(int, const Entry&)> on_key)
    : slots_(slots),
      on_key_(std::move(on_key)),
      now_(now),
      loader_(&rules_, {.now = now_,
                        .drop_expired = false,
                        .allows_scraps = true,
                        .tell = {},
                        .on_entry = [this](int db, const Entry& entry) { on_entry(db, entry); }}) {}

void DumpScanner::on_entry(int db, const Entry& entry) {
  if (!slots_.has(slot_of_key(entry.key()))) {
    ++summary_.foreign_keys;
    return;
  }
  summary_.count_key(db, entry, now_);
  if (on_key_) on_key_(db, entry);
}

Result<void> DumpScanner::feed(std::string_view bytes) {
  summary_.count_bytes(bytes);
  return loader_.feed(bytes);
}

Result<void> DumpScanner::finish() {
  if (auto complete = loader_.finish(); !complete) return complete;
  summary_.trailing_bytes = loader_.scraps();
  summary_.created = loader_.facts().created;
  summary_.set_position(loader_.facts());
  summary_.libraries = loader_.facts().functions;
  if (const auto& replication = loader_.facts().replication) summary_.replication_id = replication->id;
  return {};
}

}  // namespace skein
