// The replication IDs under which a primary has served clients since it first gave up waiting for a replica
// after a restart. Offsets alone would make that replica look newer after the next restart, although it lacks
// the writes in between. nodes.conf keeps the list until the node becomes a replica.
#pragma once

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <vector>

#include <skein/base/ids.h>

namespace skein {

class ServedIds {
 public:
  static constexpr std::size_t kMaxEntries = 8;
  struct Entry {
    ReplicationId id;
    ReplOffset from;  // The offset at which the primary began to serve.
  };

  [[nodiscard]] const std::vector<Entry>& entries() const { return entries_; }  // Oldest first.

  // Returns whether the ID is new.
  bool add(const Entry& entry) {
    if (entry.id.is_none() || std::ranges::find(entries_, entry.id, &Entry::id) != entries_.end())
      return false;
    if (entries_.size() == kMaxEntries) entries_.erase(entries_.begin());
    entries_.push_back(entry);
    return true;
  }

  // Returns whether the loaded data has writes from a later run than the one that used `replica_id`. An ID
  // that is not listed is older than all that are.
  [[nodiscard]] bool has_writes_after(const ReplicationId& replica_id, const ReplicationId& loaded_id,
                                      ReplOffset loaded_offset) const {
    const auto loaded = std::ranges::find(entries_, loaded_id, &Entry::id);
    const auto synced = std::ranges::find(entries_, replica_id, &Entry::id);
    const auto first_missed = synced == entries_.end() ? entries_.begin() : std::next(synced);
    return loaded != entries_.end() && first_missed <= loaded && loaded_offset > first_missed->from;
  }

 private:
  std::vector<Entry> entries_;
};

}  // namespace skein
