// Tracks the keys whose last change is not committed yet, for example because an in-sync replica has not
// acknowledged it. A reply that reveals such a key can then be held until the commit.
//
// A fixed table maps each hash bucket to the replication offset of its last change. Any number of commits can
// therefore be in progress, and a commit takes constant time. A bucket also stores a few more bits of the
// changed key's hash, which tell most other keys apart from it. Once two keys have uncommitted changes in one
// bucket, all of its keys count as uncommitted, which is safe.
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
  void add(std::uint64_t hash);
  // Assigns the replication offset `end` to all changes recorded since the last call. A key changes before
  // its command is propagated, so `add` cannot know the offset. A change stays uncommitted at least until it
  // has an offset.
  void assign_offset(ReplOffset end);
  // Treats all changes up to `offset` as committed. With a negative offset, every key counts as uncommitted.
  void commit(ReplOffset offset) { committed_ = offset; }

  // Returns an offset that is not before the last change of the key with this hash, if that change is
  // uncommitted. It is kPendingOffset until the change has its offset. The table must be enabled.
  [[nodiscard]] ReplOffset last_change(std::uint64_t hash) const {
    const std::uint32_t bucket = hash % kBuckets;
    const bool matches = tags_[bucket] == kAnyTag || tags_[bucket] == tag_of(hash);
    return std::max(matches ? changed_at_[bucket] : ReplOffset{}, changed_at_[kAllKeys]);
  }
  // Returns the same for all keys together.
  [[nodiscard]] ReplOffset last_change() const { return pending_.empty() ? latest_ : kPendingOffset; }
  [[nodiscard]] bool is_uncommitted(ReplOffset change) const { return change > committed_; }
  [[nodiscard]] bool empty() const { return !is_uncommitted(last_change()); }
  [[nodiscard]] bool has(std::uint64_t hash) const { return !empty() && is_uncommitted(last_change(hash)); }
  // Returns the total number of buckets that assign_offset has given an offset.
  [[nodiscard]] std::uint64_t changes() const { return changes_; }

 protected:
  static constexpr std::uint32_t kBuckets = 1U << 16;
  // After the buckets, the table has an entry for flushes and one for the function libraries.
  enum : std::uint32_t { kAllKeys = kBuckets, kLibraries };

  void mark(std::uint32_t bucket) {
    if (std::exchange(changed_at_[bucket], kPendingOffset) != kPendingOffset) pending_.push_back(bucket);
  }
  [[nodiscard]] ReplOffset last_library_change() const { return changed_at_[kLibraries]; }

 private:
  static constexpr std::uint8_t kAnyTag = 0;
  static std::uint8_t tag_of(std::uint64_t hash) { return static_cast<std::uint8_t>(hash / kBuckets); }

  std::vector<ReplOffset> changed_at_;
  std::vector<std::uint8_t> tags_;
  std::vector<std::uint32_t> pending_;  // These buckets have changed since the last assign_offset.
  ReplOffset latest_;                   // This is the highest offset assigned to a bucket.
  ReplOffset committed_;
  std::uint64_t changes_ = 0;
};

}  // namespace skein
