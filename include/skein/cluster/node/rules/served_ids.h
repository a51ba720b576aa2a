// The replication IDs that a primary has used since it restarted and resumed service without hearing from one
// of its replicas. That replica lacks the writes made since, but may still have the higher offset. After
// another restart, this list keeps the primary from mistaking that replica's data for newer. nodes.conf keeps
// the list until the node becomes a replica.
#pragma once

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <optional>
#include <utility>
#include <vector>

#include <skein/base/ids.h>

namespace skein {

class ServedIds {
 public:
  static constexpr std::size_t kMaxEntries = 8;
  struct Entry {
    ReplicationId id;
    // No client write was made under this replication ID up to this offset. Unset if the node never served
    // clients under this ID.
    std::optional<ReplOffset> idle_until{};
  };

  [[nodiscard]] const std::vector<Entry>& entries() const { return entries_; }  // Oldest first.

  // Appends the entry, dropping the oldest one if the list is full. Returns false if the ID is empty or
  // already listed.
  bool add(const Entry& entry) {
    if (entry.id.is_none() || std::ranges::find(entries_, entry.id, &Entry::id) != entries_.end())
      return false;
    if (entries_.size() == kMaxEntries) entries_.erase(entries_.begin());
    entries_.push_back(entry);
    return true;
  }

  // Advances the `idle_until` of `id` to `offset`, as long as the stream has carried no client writes under
  // that ID. Everything after the saved offset is assumed to be a write, so a crash cannot hide a write.
  // Returns whether the list has changed.
  bool on_serving(const ReplicationId& id, ReplOffset offset, ReplOffset last_write) {
    const auto run = std::ranges::find(entries_, id, &Entry::id);
    if (run == entries_.end() || (run->idle_until && last_write > *run->idle_until)) return false;
    return std::exchange(run->idle_until, offset) != offset;
  }

  // Returns whether the dataset at `id` and `offset` has client writes that this primary accepted under a
  // later replication ID than `older_id`. An ID that is not in the list counts as older than all listed IDs.
  [[nodiscard]] bool has_writes_after(const ReplicationId& older_id, const ReplicationId& id,
                                      ReplOffset offset) const {
    const auto last = std::ranges::find(entries_, id, &Entry::id);
    const auto older = std::ranges::find(entries_, older_id, &Entry::id);
    const auto first = older == entries_.end() ? entries_.begin() : std::next(older);
    if (last == entries_.end() || first > last) return false;
    return std::any_of(first, std::next(last),
                       [&](const Entry& run) { return run.idle_until && offset > *run.idle_until; });
  }

 private:
  std::vector<Entry> entries_;
};

}  // namespace skein
