// Tracks the keys that have uncommitted changes, so that a reply which shows one of them can be held.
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
  // Allocates or frees the table. Disabling forgets all changes, and is required before stream offsets
  // restart.
  void set_enabled(bool on);
  // Forgets all changes, but keeps the table.
  void clear();
  // Records a change to the key with this hash. The table must be enabled.
  void add(std::uint64_t hash) { mark(hash % kBuckets); }
  // Declares that the stream up to `end` contains all changes so far. A key changes before its command is
  // propagated, so no commit covers a change until this function has been called.
  void assign_offset(ReplOffset end);
  // With a negative offset, every key counts as uncommitted.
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
