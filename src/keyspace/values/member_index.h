// A hash index from a sorted set member to the B+ tree leaf that holds it. Each slot has five bytes: a tag
// (one byte of the hash) and the leaf's ID.
//
// The table uses linear hashing, like bucket_table.h. Slots store neither the member nor its full hash, so a
// bucket split gets the hashes from a callback. Slots with the same bucket, tag and leaf are interchangeable.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstring>

#include <skein/base/assert.h>
#include <skein/base/memory.h>
#include <skein/base/scan_cursor.h>

#include "paged_array.h"
#include "score_leaf.h"

namespace skein {

class MemberIndex {
 public:
  using LeafId = std::uint32_t;

  [[nodiscard]] static std::uint8_t tag_of(std::uint64_t hash) {
    return static_cast<std::uint8_t>(hash >> 56);
  }

  MemberIndex() = default;
  MemberIndex(const MemberIndex&) = delete;
  MemberIndex& operator=(const MemberIndex&) = delete;
  ~MemberIndex() {
    for (std::size_t i = 0; i < heads_.size(); ++i) heads_[i].free_chain();
  }

  // Calls `contains` for each leaf that may hold a member with this hash, until it returns true.
  template <typename Contains>
  bool find(std::uint64_t hash, Contains&& contains) const {
    if (heads_.size() == 0) return false;
    for (const Bucket* bucket = &head(hash); bucket != nullptr; bucket = bucket->next()) {
      for (unsigned hits = bucket->matches(tag_of(hash)); hits != 0; hits &= hits - 1) {
        if (contains(bucket->leaves[std::countr_zero(hits)])) return true;
      }
    }
    return false;
  }
  void prefetch(std::uint64_t hash) const {
    if (heads_.size() != 0) __builtin_prefetch(&head(hash));
  }

  [[nodiscard]] bool exceeds_cache() const { return heads_.size() > 2048; }

  // Allocates the buckets for `total` members, so that inserting them needs no split. The index must be
  // empty.
  void reserve(std::size_t total) {
    SKEIN_ASSERT(size_ == 0);
    while (heads_.size() * kLoad < total) heads_.push().clear();
  }
  // Indexes a member that the caller has already inserted into the B+ tree leaf `leaf`. The callbacks are
  // used if a bucket must be split. `hash_of(leaf, tag, is_wanted, nth)` considers the leaf's members that
  // have this tag and whose hash satisfies `is_wanted`, and returns the hash of the nth. `leaf_at(leaf)`
  // returns the ScoreLeaf, for prefetching.
  template <typename HashOf, typename LeafAt>
  void insert(std::uint64_t hash, LeafId leaf, HashOf&& hash_of, LeafAt&& leaf_at) {
    if (heads_.size() == 0) heads_.push().clear();
    chained_ += head(hash).put(tag_of(hash), leaf);
    if (++size_ > heads_.size() * kLoad) split_one(hash_of, leaf_at);
  }
  void erase(std::uint64_t hash, LeafId leaf) {
    Bucket& first = head(hash);
    auto [bucket, i] = find_slot(first, tag_of(hash), leaf);
    bucket->used = static_cast<std::uint16_t>(bucket->used & ~(1U << i));
    if (first.chained != 0 && first.can_shorten_chain()) drain(first, first);
    --size_;
    if (heads_.size() > 1 && size_ * 8 < heads_.size() * kLoad * 5) merge_one();
  }
  // Records that a member has moved to another leaf.
  void move(std::uint64_t hash, LeafId from, LeafId to) {
    auto [bucket, i] = find_slot(head(hash), tag_of(hash), from);
    bucket->leaves[i] = to;
  }

  // Runs one scan step with the same guarantees as SCAN. Calls `visit(leaf, tag, is_wanted, nth)` for each
  // slot in the buckets at `cursor`; the arguments identify a member as in insert(). Returns the next cursor,
  // or 0 at the end.
  template <typename Visit, typename LeafAt>
  std::uint64_t scan_step(std::uint64_t cursor, Visit&& visit, LeafAt&& leaf_at) const {
    if (heads_.size() == 0) return 0;
    const std::uint64_t mask = (std::uint64_t{1} << low_bits()) - 1;
    const std::uint64_t low = cursor & mask;
    const auto visit_at = [&](std::uint64_t index) {
      prefetch_members(heads_[index], leaf_at);
      each_in(heads_[index], [&](std::uint8_t tag, LeafId leaf, unsigned nth) {
        visit(leaf, tag, [this, index](std::uint64_t hash) { return index_of(hash) == index; }, nth);
      });
    };
    const std::uint64_t next = next_scan_cursor(cursor, mask);
    __builtin_prefetch(&heads_[next & mask]);
    visit_at(low);
    if (low + mask + 1 < heads_.size()) visit_at(low + mask + 1);
    return next;
  }

  // Defragments group number `step` of eight buckets, including their overflow buckets. Returns false if the
  // index has no such group.
  bool defragment_step(std::uint64_t step, Relocator& relocator) {
    constexpr std::size_t kBuckets = 8;
    for (std::size_t i = step * kBuckets; i < std::min((step + 1) * kBuckets, heads_.size()); ++i) {
      heads_.defragment_at(i, relocator);
      for (Bucket* bucket = &heads_[i]; bucket->chained != 0; bucket = bucket->next()) {
        Bucket* overflow = bucket->next();
        if (relocator.relocate(overflow, sizeof(Bucket)))
          std::memcpy(&bucket->leaves[Bucket::kSlots - 2], &overflow, sizeof overflow);
      }
    }
    return step * kBuckets < heads_.size();
  }

  [[nodiscard]] std::size_t memory() const { return heads_.memory() + chained_ * sizeof(Bucket); }
  [[nodiscard]] std::size_t allocations() const { return heads_.pages() + chained_; }

 private:
  // One cache line with twelve slots. If the bucket overflows, the last two slots hold a pointer to the next
  // bucket.
  struct Bucket {
    static constexpr unsigned kSlots = 12;
    std::uint16_t used;
    std::uint8_t chained;
    std::uint8_t unused;
    std::uint8_t tags[kSlots];
    LeafId leaves[kSlots];

    void clear() { used = chained = unused = 0; }
    [[nodiscard]] unsigned slot_mask() const { return chained != 0 ? 0x3ffU : 0xfffU; }
    [[nodiscard]] Bucket* next() const {
      if (chained == 0) return nullptr;
      Bucket* bucket;
      std::memcpy(&bucket, &leaves[kSlots - 2], sizeof bucket);
      return bucket;
    }
    // Returns a bit mask of the used slots with this tag. It may include false positives.
    [[nodiscard]] unsigned matches(std::uint8_t tag) const {
      std::uint64_t low;
      std::uint32_t high;
      std::memcpy(&low, tags, sizeof low);
      std::memcpy(&high, tags + 8, sizeof high);
      return (equal_bytes(low, tag) | equal_bytes(high, tag) << 8) & used;
    }
    bool put_here(std::uint8_t tag, LeafId leaf) {
      const unsigned free_slots = ~unsigned{used} & slot_mask();
      if (free_slots == 0) return false;
      const int i = std::countr_zero(free_slots);
      used = static_cast<std::uint16_t>(used | (1U << i));
      tags[i] = tag;
      leaves[i] = leaf;
      return true;
    }
    // Inserts into the chain that starts at this bucket. Returns the number of overflow buckets allocated.
    std::size_t put(std::uint8_t tag, LeafId leaf) {
      std::size_t longer = 0;
      for (Bucket* bucket = this; !bucket->put_here(tag, leaf); bucket = bucket->next()) {
        if (bucket->chained != 0) continue;
        bucket->begin_next();
        ++longer;
      }
      return longer;
    }
    void begin_next() {
      auto* fresh = static_cast<Bucket*>(allocate_lines(sizeof(Bucket)));
      fresh->clear();
      for (unsigned i = kSlots - 2; i < kSlots; ++i) fresh->put_here(tags[i], leaves[i]);
      std::memcpy(&leaves[kSlots - 2], &fresh, sizeof fresh);
      used &= 0x3ff;
      chained = 1;
    }
    // Returns whether the chain's slots would fit in one bucket fewer.
    [[nodiscard]] bool can_shorten_chain() const {
      unsigned slots = 0;
      unsigned buckets = 0;
      for (const Bucket* bucket = this; bucket != nullptr; bucket = bucket->next(), ++buckets)
        slots += static_cast<unsigned>(std::popcount(bucket->used));
      return slots <= (buckets - 1) * (kSlots - 2) + 2;
    }
    // Frees the overflow buckets, and returns their number.
    std::size_t free_chain() const {
      std::size_t count = 0;
      for (Bucket* bucket = next(); bucket != nullptr; ++count) {
        Bucket* after = bucket->next();
        release_lines(bucket, sizeof(Bucket));
        bucket = after;
      }
      return count;
    }

   private:
    // Returns a mask in which bit i is set if byte i of `word` equals `tag`. The byte after a match can be a
    // false positive.
    static unsigned equal_bytes(std::uint64_t word, std::uint8_t tag) {
      constexpr std::uint64_t kOnes = 0x0101010101010101;
      word ^= kOnes * tag;
      const std::uint64_t zero = (word - kOnes) & ~word & (kOnes << 7);
      return static_cast<unsigned>(((zero >> 7) * 0x0102040810204080) >> 56);
    }
  };
  static_assert(sizeof(Bucket) == kCacheLine);

  // The maximum average number of members per bucket. A higher load would put too many in overflow buckets,
  // which cost another cache miss.
  static constexpr std::size_t kLoad = 9;

  [[nodiscard]] int low_bits() const { return static_cast<int>(std::bit_width(heads_.size())) - 1; }
  [[nodiscard]] std::size_t index_of(std::uint64_t hash) const {
    const std::size_t half = std::size_t{1} << low_bits();
    const std::size_t index = hash & (half * 2 - 1);
    return index < heads_.size() ? index : index - half;
  }
  [[nodiscard]] Bucket& head(std::uint64_t hash) const { return heads_[index_of(hash)]; }

  struct Position {
    Bucket* bucket;
    int i;
  };
  static Position find_slot(Bucket& first, std::uint8_t tag, LeafId leaf) {
    for (Bucket* bucket = &first; bucket != nullptr; bucket = bucket->next()) {
      for (unsigned hits = bucket->matches(tag); hits != 0; hits &= hits - 1) {
        const int i = std::countr_zero(hits);
        if (bucket->leaves[i] == leaf && bucket->tags[i] == tag) return {bucket, i};
      }
    }
    SKEIN_ASSERT(false);
    return {};
  }

  // Calls `each(tag, leaf, nth)` for every used slot of a chain. `nth` counts the earlier slots with the same
  // tag and leaf.
  template <typename Each>
  static void each_in(const Bucket& first, Each&& each) {
    for (const Bucket* bucket = &first; bucket != nullptr; bucket = bucket->next()) {
      for (unsigned used = bucket->used; used != 0; used &= used - 1) {
        const int i = std::countr_zero(used);
        unsigned nth = 0;
        for (const Bucket* before = &first;; before = before->next()) {
          unsigned hits = before->matches(bucket->tags[i]);
          if (before == bucket) hits &= (1U << i) - 1;
          for (; hits != 0; hits &= hits - 1) {
            const int j = std::countr_zero(hits);
            nth += before->tags[j] == bucket->tags[i] && before->leaves[j] == bucket->leaves[i] ? 1 : 0;
          }
          if (before == bucket) break;
        }
        each(bucket->tags[i], bucket->leaves[i], nth);
      }
    }
  }

  template <typename LeafAt>
  void prefetch_members(const Bucket& first, LeafAt& leaf_at) const {
    for (int step = 0; step < (exceeds_cache() ? ScoreLeaf::kPrefetchSteps : 1); ++step) {
      for (const Bucket* bucket = &first; bucket != nullptr; bucket = bucket->next()) {
        for (unsigned used = bucket->used; used != 0; used &= used - 1) {
          const int i = std::countr_zero(used);
          leaf_at(bucket->leaves[i])->prefetch(bucket->tags[i], step);
        }
      }
    }
  }

  // Moves all slots from the chain `first` to the chain `into`. If they are the same, this compacts the
  // chain.
  void drain(Bucket& first, Bucket& into) {
    const Bucket copy = first;
    first.clear();
    for (const Bucket* bucket = &copy; bucket != nullptr; bucket = bucket->next()) {
      for (unsigned used = bucket->used; used != 0; used &= used - 1) {
        const int i = std::countr_zero(used);
        chained_ += into.put(bucket->tags[i], bucket->leaves[i]);
      }
    }
    chained_ -= copy.free_chain();
  }

  template <typename HashOf, typename LeafAt>
  void split_one(HashOf&& hash_of, LeafAt&& leaf_at) {
    const int bits = low_bits();
    const std::size_t source = heads_.size() - (std::size_t{1} << bits);
    prefetch_members(heads_[source], leaf_at);
    // Partition the slots before growing the table, while index_of() still maps all of them to the old
    // bucket.
    Bucket moving;
    Bucket staying;
    moving.clear();
    staying.clear();
    each_in(heads_[source], [&](std::uint8_t tag, LeafId leaf, unsigned nth) {
      const auto is_wanted = [this, source](std::uint64_t hash) { return index_of(hash) == source; };
      const bool moves = ((hash_of(leaf, tag, is_wanted, nth) >> bits) & 1) != 0;
      chained_ += (moves ? moving : staying).put(tag, leaf);
    });
    chained_ -= heads_[source].free_chain();
    heads_[source] = staying;
    heads_.push() = moving;
  }
  void merge_one() {
    const std::size_t last = heads_.size() - 1;
    Bucket& to = heads_[last - (std::size_t{1} << (std::bit_width(last) - 1))];
    drain(heads_[last], to);
    heads_.pop();
  }

  PagedArray<Bucket, 16> heads_;
  std::size_t size_ = 0;
  std::size_t chained_ = 0;
};

}  // namespace skein
