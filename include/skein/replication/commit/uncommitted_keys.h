// Tracks the keys whose last change is not committed yet, for example because an in-sync replica has not
// acknowledged it. A reply that reveals such a key can then be held until the commit.
//
// A fixed table maps each hash bucket to the replication offset of its last change. Any number of commits can
// therefore be in progress, and a commit takes constant time. An unchanged key that shares a bucket with a
// changed key also counts as uncommitted, which is safe.
#pragma once

#include <utility>

#include <skein/replication/commit/held_replies.h>

namespace skein {

class UncommittedKeys {
 public:
  // Allocates or frees the table. Disabling forgets all changes. The caller must disable the table before
  // replication offsets start over.
  void set_enabled(bool on);
  // Forgets all changes, but keeps the table.
  void clear();
  // Records a change to the key with this hash. The table must be enabled.
  void add(std::uint64_t hash) { mark(hash % kBuckets); }
  // Assigns the replication offset `end` to all changes recorded since the last call. A key changes before
  // its command is propagated, so `add` cannot know the offset. A change stays uncommitted at least until it
  // has an offset.
  void assign_offset(ReplOffset end);
  // Treats all changes up to `offset` as committed. With a negative offset, every key counts as uncommitted.
  void commit(ReplOffset offset) { committed_ = offset; }

  [[nodiscard]] bool empty() const { return pending_.empty() && latest_ <= committed_; }
  [[nodiscard]] bool has(std::uint64_t hash) const {
    return !empty() && (is_marked(hash % kBuckets) || is_marked(kAllKeys));
  }

 protected:
  static constexpr std::uint32_t kBuckets = 1U << 16;
  // After the buckets, the table has an entry for flushes and one for the function libraries.
  enum : std::uint32_t { kAllKeys = kBuckets, kLibraries };

  void mark(std::uint32_t bucket) {
    if (std::exchange(changed_at_[bucket], kPendingOffset) != kPendingOffset) pending_.push_back(bucket);
  }
  [[nodiscard]] bool is_marked(std::uint32_t bucket) const { return changed_at_[bucket] > committed_; }

 private:
  std::vector<ReplOffset> changed_at_;
  std::vector<std::uint32_t> pending_;  // These buckets have changed since the last assign_offset.
  ReplOffset latest_;                   // This is the highest offset assigned to a bucket.
  ReplOffset committed_;
};

}  // namespace skein
