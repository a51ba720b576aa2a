// What a simulated node holds: numbers under keys, by slot, and the history that made them.
//
// A history is a name and an offset, as in replication: two nodes with the same pair hold the
// same keys.
#pragma once

#include <skein/base/data_version.h>
#include <skein/base/ids.h>
#include <skein/replication/dataset_history.h>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace skein::sim {

using KeyNumber = std::uint32_t;
// Of a key; grows with every write to it, and 0 says that the key is not there.
using KeyValue = std::uint64_t;

struct Change {
  KeyValue value = 0;
  KeyNumber key = 0;
  Slot slot;
};
// A change to this slot carries slot migration marks instead of a key. Its value identifies their text.
inline constexpr Slot kMarksSlot{kSlotCount};

class Dataset {
 public:
  using Keys = std::map<KeyNumber, KeyValue>;

  [[nodiscard]] const Keys& keys(Slot slot) const;
  [[nodiscard]] KeyValue value(Slot slot, KeyNumber key) const;
  [[nodiscard]] std::uint64_t total_keys() const { return total_; }
  // Returns how often put() has written a key.
  [[nodiscard]] std::uint64_t changes() const { return changes_; }
  [[nodiscard]] const std::map<Slot, Keys>& slots() const { return slots_; }

  // Changes a key, but not the position.
  void put(const Change& change);

  [[nodiscard]] const ReplicationId& history() const { return history_.id; }
  [[nodiscard]] ReplicationId former_history() const {
    return history_.former ? history_.former->id : ReplicationId{};
  }
  [[nodiscard]] ReplOffset offset() const { return stamp_.offset; }
  // The position that a file of this data records. Its ID differs from history() while a replica is catching
  // up with a new generation.
  [[nodiscard]] const DataStamp& stamp() const { return stamp_; }
  // The database that the replication stream has selected at offset(), or -1.
  [[nodiscard]] int database() const { return database_; }
  void set_position(const DataStamp& stamp, int database) {
    stamp_ = stamp;
    database_ = database;
  }
  [[nodiscard]] bool is_at_position_of(const Dataset& other) const {
    return offset() == other.offset() && stamp_.id == other.stamp_.id;
  }
  // The replication IDs, which the product's DatasetHistory changes.
  [[nodiscard]] History& ids() { return history_; }
  [[nodiscard]] const History& ids() const { return history_; }
  // Whether this dataset has passed through that replication ID and offset.
  [[nodiscard]] bool includes(const ReplicationId& history, ReplOffset offset) const;

  // Returns what an RDB file holds: the keys, the position and the ancestry, but no ID for partial resyncs
  // from an earlier history.
  [[nodiscard]] Dataset to_file() const;
  // Returns the metadata of this dataset, which must be a file or the payload of a full sync.
  [[nodiscard]] StoredPosition stored_position(bool is_exact = true) const {
    return {history_.id, stamp_.offset, is_exact, stamp_.last_write, history_.former, history_.ancestry};
  }
  // Returns a file that has only the keys, like Redis's AOF.
  [[nodiscard]] Dataset without_position() const;
  [[nodiscard]] std::vector<Change> contents() const;

 private:
  std::map<Slot, Keys> slots_;
  std::uint64_t total_ = 0;
  std::uint64_t changes_ = 0;
  History history_;
  DataStamp stamp_;
  int database_ = -1;
};

[[nodiscard]] std::optional<DataVersion> version_of(const Dataset& data);
[[nodiscard]] inline bool has_unversioned_keys(const Dataset& data) {
  return data.total_keys() > 0 && !version_of(data);
}

// The first difference, in words.
[[nodiscard]] std::optional<std::string> find_difference(const Dataset& a, const Dataset& b);

}  // namespace skein::sim
