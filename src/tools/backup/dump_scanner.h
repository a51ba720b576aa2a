// Decodes and verifies an RDB file that arrives in pieces, without keeping its keys.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <skein/base/dataset_order.h>
#include <skein/cluster/topology/saved_slots.h>
#include <skein/cluster/topology/slot_bitmap.h>
#include <skein/keyspace/keyspace.h>
#include <skein/persist/rdb_loader.h>

namespace skein {

// Describes the content of one shard's RDB file or AOF.
struct DumpSummary {
  std::uint64_t bytes = 0;
  std::uint64_t trailing_bytes = 0;  // The bytes of an RDB file after the end of the snapshot.
  std::uint32_t crc32c = 0;
  std::uint64_t keys = 0;  // The keys in the shard's slots, including the expired ones.
  std::uint64_t expired_keys = 0;
  std::uint64_t foreign_keys = 0;  // The keys in other slots, which a slot migration can leave behind.
  std::set<int> databases;         // The databases that have unexpired keys.
  SlotBitmap used_slots;           // The slots that have unexpired keys.
  std::array<SlotBitmap, kBuiltinModules.size()>
      module_slots;  // The same for the keys of each built-in module.
  std::vector<std::string> libraries;
  std::optional<ReplicationId> replication_id;
  UnixMillis created{};     // When the snapshot began, rounded down to a second. It is 0 if unknown.
  std::string_view marker;  // The key of an unfinished restore or copy, if there is one.
  // The highest hash of an unexpired key's name in each slot. It is empty if there are no such keys.
  std::vector<std::uint32_t> key_samples;
  DatasetPosition position;
  bool is_position_exact = false;  // Files with this position have the same data.
  std::optional<SavedSlots> owned;
  SlotBitmap hidden_slots;  // Their keys belong to an unfinished import, or are left over from a migration.

  void set_position(const RdbFacts& facts);
  void count_bytes(std::string_view more);
  void count_key(int db, const Entry& entry, UnixMillis now);
};

class Completeness;

// Warns, and marks the result as incomplete, if the data comes from an unfinished copy or restore.
void warn_of_unfinished_restore(std::string_view origin, const DumpSummary& summary,
                                Completeness& completeness);

class DumpScanner {
 public:
  // `on_key` gets the keys that are in `slots`, even if they have expired.
  DumpScanner(const SlotBitmap& slots, UnixMillis now, std::function<void(int db, const Entry&)> on_key);

  Result<void> feed(std::string_view bytes);
  // Completes the summary. Fails if the file is incomplete.
  Result<void> finish();

  [[nodiscard]] const DumpSummary& summary() const { return summary_; }

 private:
  void on_entry(int db, const Entry& entry);

  SlotBitmap slots_;
  std::function<void(int, const Entry&)> on_key_;
  UnixMillis now_;
  DumpSummary summary_;
  Keyspace rules_{1, false, Random::from_system().next()};
  RdbLoader loader_;
};

}  // namespace skein
