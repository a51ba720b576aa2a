// An open hash table of tagged pointers that never pays for a rehash.
//
// Its buckets are cache lines (bucket.h). The table grows and shrinks by linear hashing, one bucket
// at a time with the insert or erase that asks for it: no command ever pays for more, there is one
// place to look, and the load is the same at every size. Buckets live in one small array first and in
// segments behind a directory later, so that no allocation is ever huge. Where the small array lives is
// the owner's to say: every call that may move it takes `arrays`, by default the heap, and a table is
// given the same kind all its life.
//
// The owner hashes keys; where a bucket is split or merged it is asked again. Bit 0 of a stored pointer is
// the owner's to use as a mark (the keyspace: "has an expiry"), readable without touching the entry.
//
// Bit 1 is a parity for snapshots. An entry is *pending* while its parity differs from the table's, so
// flipping the table's parity makes all entries pending at once. New entries are not pending.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstring>
#include <utility>

#include <skein/base/assert.h>
#include <skein/base/memory.h>
#include <skein/base/scan_cursor.h>
#include <skein/keyspace/table/bucket.h>

namespace skein {

// Small arrays of buckets in allocations of their own.
struct HeapArrays {
  // An array of `to` buckets that begins with the first `used` of `array`, which has `from` and is gone
  // then. None is an array of 0 buckets.
  static Bucket* resize(Bucket* array, std::uint32_t from, std::uint32_t to, std::uint32_t used) {
    Bucket* fresh = nullptr;
    if (to > 0) fresh = static_cast<Bucket*>(allocate_lines(std::size_t{to} * sizeof(Bucket)));
    if (to > 0 && used > 0) std::memcpy(static_cast<void*>(fresh), array, std::size_t{used} * sizeof(Bucket));
    if (from > 0) release_lines(array, std::size_t{from} * sizeof(Bucket));
    return fresh;
  }
};

template <typename T>
class BucketTable {
 public:
  // Keys per bucket, times 16, above which a bucket is added and below a quarter of which
  // one is taken away. Seven and a half of nine places filled costs 10 bytes a key with the chains of the
  // buckets that are full; with more of them too many keys are behind one.
  static constexpr std::size_t kLoadTimes16 = 120;
  // The largest small array, from which on buckets are in segments.
  static constexpr std::uint32_t kSegmented = 256;
  static constexpr bool kAlways = true;

  BucketTable() = default;
  BucketTable(const BucketTable&) = delete;
  BucketTable& operator=(const BucketTable&) = delete;
  BucketTable(BucketTable&& other) noexcept { swap(other); }
  BucketTable& operator=(BucketTable&& other) noexcept {
    BucketTable(std::move(other)).swap(*this);
    return *this;
  }
  // Frees the buckets. What they point to is the owner's: empty it with for_each first.
  ~BucketTable() { clear(HeapArrays{}); }
  template <typename Arrays>
  void clear(Arrays&& arrays) {
    if (buckets_ == 0) return;
    for (std::uint32_t i = 0; i < buckets_; ++i) bucket_at(i)->free_chain();
    free_buckets(arrays);
  }

  void swap(BucketTable& other) noexcept {
    std::swap(storage_, other.storage_);
    std::swap(size_, other.size_);
    std::swap(marks_, other.marks_);
    std::swap(buckets_, other.buckets_);
    std::swap(capacity_, other.capacity_);
  }

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] std::size_t marked() const { return marks_ / kOneMarked; }
  [[nodiscard]] std::size_t bucket_count() const { return buckets_; }
  // A group is a bucket and, if it has been split at this table size, its other half. The number of groups is
  // a power of two, so the low bits of a hash select the group.
  [[nodiscard]] std::uint32_t group_count() const { return std::bit_floor(buckets_); }

  // Where an entry is stored; good until the next insert or erase.
  class Place {
   public:
    explicit operator bool() const { return at_ != nullptr; }
    [[nodiscard]] T* get() const { return untag(Bucket::load(at_)); }

   private:
    friend class BucketTable;
    char* at_ = nullptr;
  };

  template <typename Equal>
  [[nodiscard]] Place find(std::uint64_t hash, Equal&& equal) const {
    Place place;
    if (buckets_ == 0) return place;
    for (Bucket* bucket = bucket_at(index_of(hash));;) {
      for (unsigned hits = bucket->matches(tag_of(hash)); hits != 0; hits &= hits - 1) {
        const int i = std::countr_zero(hits);
        if (equal(*untag(bucket->slot(i)))) {
          place.at_ = bucket->pointer(i);
          return place;
        }
      }
      if (!bucket->chained()) return place;
      bucket = bucket->next();
    }
  }

  // The first two memory accesses of a find, ahead of time.
  void prefetch_bucket(std::uint64_t hash) const {
    if (buckets_ != 0) __builtin_prefetch(bucket_at(index_of(hash)));
  }
  void prefetch_entry(std::uint64_t hash) const {
    if (buckets_ == 0) return;
    const Bucket* bucket = bucket_at(index_of(hash));
    const unsigned hits = bucket->matches(tag_of(hash));
    if (hits == 0) {
      if (bucket->chained()) __builtin_prefetch(bucket->next());
      return;
    }
    const auto* entry = reinterpret_cast<const char*>(untag(bucket->slot(std::countr_zero(hits))));
    __builtin_prefetch(entry);
    __builtin_prefetch(entry + 40);  // a 48-byte entry starts in one line and often ends in the next
  }

  // What is likely found under `hash`, by its bucket alone; null: nothing there, or further along a chain.
  [[gnu::always_inline]] const T* guess(std::uint64_t hash) const {
    if (buckets_ == 0) return nullptr;
    const Bucket* bucket = bucket_at(index_of(hash));
    const unsigned hits = bucket->matches(tag_of(hash));
    return hits == 0 ? nullptr : reinterpret_cast<const T*>(untag(bucket->slot(std::countr_zero(hits))));
  }

  // `entry` must not be in the table. `rehash` tells the hash of an entry, for the bucket that is split.
  template <typename Rehash, typename Arrays = HeapArrays>
  void insert(std::uint64_t hash, T* entry, bool marked, Rehash&& rehash, Arrays&& arrays = {}) {
    if (buckets_ == 0) add_first_bucket(arrays);
    bucket_at(index_of(hash))->put(tag_of(hash), tag(entry, marked));
    ++size_;
    marks_ += marked ? kOneMarked : 0;
    if (size_ * 16 > std::size_t{buckets_} * kLoadTimes16) split_one(rehash, arrays);
  }

  // Room for `keys` in all without a split on the way. Whoever has reserved too much shrinks.
  template <typename Rehash, typename Arrays = HeapArrays>
  void reserve(std::size_t keys, Rehash&& rehash, Arrays&& arrays = {}) {
    const std::size_t wanted = std::min<std::size_t>(keys * 16 / kLoadTimes16 + 1, kMostBuckets);
    if (wanted <= buckets_) return;
    if (buckets_ == 0) add_first_bucket(arrays);
    while (buckets_ < wanted) {
      if (size_ == 0) {
        reserve_one(arrays);
        bucket_at(buckets_++)->clear();
      } else {
        prefetch_split(buckets_ + kAhead, wanted);
        split_one(rehash, arrays);
      }
    }
  }
  template <typename Arrays = HeapArrays>
  void shrink_to_fit(Arrays&& arrays = {}) {
    if (size_ == 0) clear(arrays);
    while (buckets_ > 1 && size_ * 16 * 2 < std::size_t{buckets_} * kLoadTimes16) merge_one(arrays);
  }

  // Puts another entry with the same key, or the same one with another mark, in a place. Returns whether the
  // old one was pending.
  bool replace(Place place, T* entry, bool marked) {
    const std::uintptr_t old = Bucket::load(place.at_);
    marks_ += (marked ? kOneMarked : 0) - (old & 1) * kOneMarked;
    Bucket::store(place.at_, tag(entry, marked));
    return is_pending(old);
  }

  // Takes the entry with this hash and address out; it is the caller's then. Returns whether it was pending.
  template <typename Arrays = HeapArrays>
  bool erase(std::uint64_t hash, const T* entry, Arrays&& arrays = {}) {
    Bucket* const head = bucket_at(index_of(hash));
    for (Bucket* bucket = head;;) {
      for (unsigned hits = bucket->matches(tag_of(hash)); hits != 0; hits &= hits - 1) {
        const int i = std::countr_zero(hits);
        const std::uintptr_t slot = bucket->slot(i);
        if (untag(slot) != entry) continue;
        marks_ -= (slot & 1) * kOneMarked;
        head->erase_from_chain(*bucket, i);
        --size_;
        if (size_ == 0) {
          clear(arrays);
        } else if (buckets_ > 1 && size_ * 64 < std::size_t{buckets_} * kLoadTimes16) {
          merge_one(arrays);
        }
        return is_pending(slot);
      }
      SKEIN_ASSERT(bucket->chained());
      bucket = bucket->next();
    }
  }

  // Makes all entries pending. Requires that none is.
  void mark_pending() { marks_ ^= kParity; }
  [[nodiscard]] bool is_pending(Place place) const { return is_pending(Bucket::load(place.at_)); }
  // Returns whether the entry was pending. It is not pending afterwards, and nothing moves.
  bool take_pending(Place place) { return take_pending_at(place.at_); }
  // Takes and visits the pending entries of the bucket at `index`, without reading them. Returns the next
  // index. It wraps around, because a merge can move a pending entry to an earlier bucket. The table must not
  // be empty.
  template <typename Visit>
  std::uint32_t take_pending_in(std::uint32_t index, Visit&& visit) {
    if (index >= buckets_) index = 0;
    prefetch_ahead_of(index);
    for (Bucket* bucket = bucket_at(index);; bucket = bucket->next()) {
      for (unsigned used = bucket->in_use(); used != 0; used &= used - 1) {
        const int i = std::countr_zero(used);
        T* const entry = untag(bucket->slot(i));
        if (take_pending_at(bucket->pointer(i))) visit(*entry);
      }
      if (!bucket->chained()) return index + 1;
    }
  }

  // Returns an entry chosen uniformly at random. `draw()` returns 64 random bits. It tries random slots of
  // random chains until one is in use, so entries in crowded buckets are as likely as any others.
  template <typename Draw>
  [[nodiscard]] T* pick(Draw&& draw) const {
    SKEIN_ASSERT(size_ > 0);
    constexpr int kLinkSlot = Bucket::kSlots - 1;
    constexpr std::uint64_t kChainSlots = 2 * kLinkSlot + Bucket::kSlots;
    for (;;) {
      // Several tries are prepared together, so that their cache misses overlap.
      std::pair<const Bucket*, int> tries[4];
      for (auto& [bucket, slot] : tries) {
        const std::uint64_t bits = draw();
        bucket = bucket_at(static_cast<std::uint32_t>(((bits >> 32) * buckets_) >> 32));
        slot = static_cast<int>(((bits & UINT32_MAX) * kChainSlots) >> 32);
        __builtin_prefetch(bucket);
      }
      for (auto [bucket, slot] : tries) {
        for (; bucket->chained() && slot >= kLinkSlot; slot -= kLinkSlot) bucket = bucket->next();
        if (((bucket->in_use() >> slot) & 1) != 0) return untag(bucket->slot(slot));
      }
    }
  }

  // Whoever keeps the small array has moved it.
  void moved_to(Bucket* array) { storage_ = array; }

  // One step of a scan over a table that may change between steps: visits the entries at
  // `cursor` and returns the next cursor, 0 at the end. What is in the table from the first
  // step to the last is visited at least once (base/scan_cursor.h), and the two halves of a split
  // bucket are always visited together.
  template <typename Visit>
  std::uint64_t scan_step(std::uint64_t cursor, Visit&& visit) const {
    if (buckets_ == 0) return 0;
    const std::uint64_t mask = group_count() - 1;
    const std::uint64_t next = next_scan_cursor(cursor, mask);
    // The processor cannot predict the cursor's order.
    if (buckets_ > kFirstBuckets) prefetch_group(static_cast<std::uint32_t>(next_scan_cursor(next, mask)));
    for (std::uint64_t i = cursor & mask; i < buckets_; i += mask + 1)
      visit_bucket(bucket_at(static_cast<std::uint32_t>(i)), visit);
    return next;
  }

  // Every entry in no order. `visit` may free the entry if the table is not used afterwards.
  template <typename Visit>
  void for_each(Visit&& visit) const {
    for (std::uint32_t i = 0; i < buckets_; ++i) {
      prefetch_ahead_of(i);
      visit_bucket(bucket_at(i), visit);
    }
  }

  // The same, with the entries of the next buckets on their way while one is visited. The table must not
  // change. Ends behind the bucket in which `goes_on` has become false.
  template <typename Visit>
  void walk(Visit&& visit, const bool& goes_on = kAlways) const {
    for (std::uint32_t i = 0; i < std::min(kAhead, buckets_); ++i) prefetch_entries(bucket_at(i));
    for (std::uint32_t i = 0; goes_on && i < buckets_; ++i) {
      if (buckets_ - i > 2 * kAhead) __builtin_prefetch(bucket_at(i + 2 * kAhead));
      if (buckets_ - i > kAhead) prefetch_entries(bucket_at(i + kAhead));
      visit_bucket(bucket_at(i), visit);
    }
  }
  // Prefetches the first buckets, which are all that a small table has.
  void prefetch_walk() const {
    for (std::uint32_t i = 0; i < std::min(buckets_, kFirstBuckets); ++i)
      __builtin_prefetch(bucket_at(0) + i);
  }
  void prefetch_group(std::uint32_t group) const {
    __builtin_prefetch(bucket_at(group));
    if (group + group_count() < buckets_) __builtin_prefetch(bucket_at(group + group_count()));
  }

  // Visits the marked entries of one bucket without reading any entry, and returns whether there were any.
  template <typename Visit>
  bool visit_marked(std::uint32_t index, Visit&& visit) const {
    const Bucket* bucket = bucket_at(index);
    if (!bucket->has_marked()) return false;
    for (;; bucket = bucket->next()) {
      for (unsigned used = bucket->in_use(); used != 0; used &= used - 1) {
        const std::uintptr_t slot = bucket->slot(std::countr_zero(used));
        if ((slot & 1) != 0) visit(*untag(slot));
      }
      if (!bucket->chained()) return true;
    }
  }
  // Visits all marked entries. `visit` must not change the table.
  template <typename Visit>
  void for_each_marked(Visit&& visit) const {
    for (std::uint32_t i = 0; i < buckets_; ++i) {
      prefetch_ahead_of(i);
      visit_marked(i, visit);
    }
  }

  // Defragments the bucket at `index`. `move(T*)` returns an entry's address, which it may have changed.
  // Returns the next index, or 0 after the last bucket. If the table shrinks between two steps, some entries
  // may be skipped. `owns_array` says that a small array of buckets is an allocation of its own.
  template <typename Move>
  std::uint32_t defragment_step(std::uint32_t index, Relocator& relocator, bool owns_array, Move&& move) {
    if (index >= buckets_) return 0;
    if (segmented()) {
      defragment_segment(index, relocator);
    } else if (index == 0 && owns_array) {
      relocator.relocate(storage_, std::size_t{capacity_} * sizeof(Bucket));
    }
    if (index + 1 < buckets_) prefetch_entries(bucket_at(index + 1));
    bucket_at(index)->defragment_chain(relocator);
    for (Bucket* bucket = bucket_at(index);; bucket = bucket->next()) {
      for (unsigned used = bucket->in_use(); used != 0; used &= used - 1) {
        const int i = std::countr_zero(used);
        const std::uintptr_t slot = bucket->slot(i);
        // An unchanged bucket is not written to, so that its cache line stays clean.
        if (T* const moved = move(untag(slot)); moved != untag(slot))
          Bucket::store(bucket->pointer(i), reinterpret_cast<std::uintptr_t>(moved) | (slot & kFlags));
      }
      if (!bucket->chained()) return index + 1 < buckets_ ? index + 1 : 0;
    }
  }

  // Visits the entries of consecutive buckets from `index` on, wrapping around, until it has visited at least
  // `count` entries or `buckets` buckets. Returns the number of entries. `visit` must not change the table.
  template <typename Visit>
  std::size_t sample(std::uint32_t index, std::size_t count, std::uint32_t buckets, Visit&& visit) const {
    std::size_t seen = 0;
    const auto counted = [&](T& entry) {
      visit(entry);
      ++seen;
    };
    for (std::uint32_t left = std::min(buckets, buckets_); left > 0 && seen < count; --left) {
      visit_bucket(bucket_at(index), counted);
      index = index + 1 == buckets_ ? 0 : index + 1;
    }
    return seen;
  }

 private:
  // Small tables: one array, growing by an eighth: it is copied so often, and so much of it may be empty.
  // With kSegmented buckets it becomes the first segment, and each doubling is added in eight segments
  // until they are 256 KiB, then in segments of that size.
  static constexpr int kSegmentedBits = 8;
  static constexpr int kLargestSegmentBits = 12;

  // As many as index_of can tell apart.
  static constexpr std::size_t kMostBuckets = std::size_t{1} << 31;
  // How many buckets a walk asks for entries ahead: some twenty of them, about as many lines
  // as a core has on their way at once.
  static constexpr std::uint32_t kAhead = 4;
  static constexpr std::uint32_t kFirstBuckets = 8;

  // For a walk in bucket order: prefetches a later bucket, and the overflow of one that has already arrived.
  void prefetch_ahead_of(std::uint32_t index) const {
    if (buckets_ - index <= 4 * kAhead) return;
    __builtin_prefetch(bucket_at(index + 4 * kAhead));
    if (const Bucket* const soon = bucket_at(index + kAhead); soon->chained())
      __builtin_prefetch(soon->next());
  }

  static void prefetch_entries(const Bucket* bucket) {
    for (unsigned used = bucket->in_use(); used != 0; used &= used - 1) {
      const auto* entry = reinterpret_cast<const char*>(untag(bucket->slot(std::countr_zero(used))));
      __builtin_prefetch(entry);
      __builtin_prefetch(entry + 40);
    }
    if (bucket->chained()) __builtin_prefetch(bucket->next());
  }
  // What the split that adds bucket `fresh` will look at.
  void prefetch_split(std::uint32_t fresh, std::size_t end) const {
    if (fresh >= end) return;
    const std::uint32_t source = fresh - std::bit_floor(fresh);
    if (source < buckets_) prefetch_entries(bucket_at(source));
  }

  static constexpr std::uintptr_t kParity = 2;
  static constexpr std::uintptr_t kFlags = kParity | 1;
  static constexpr std::uint64_t kOneMarked = 4;

  static T* untag(std::uintptr_t slot) { return reinterpret_cast<T*>(slot & ~kFlags); }
  [[nodiscard]] std::uintptr_t tag(T* entry, bool marked) const {
    return reinterpret_cast<std::uintptr_t>(entry) | (marks_ & kParity) | (marked ? 1 : 0);
  }
  [[nodiscard]] bool is_pending(std::uintptr_t slot) const { return ((slot ^ marks_) & kParity) != 0; }
  bool take_pending_at(char* pointer) {
    const auto low_byte = static_cast<std::uint8_t>(*pointer);
    if (!is_pending(low_byte)) return false;
    *pointer = static_cast<char>(low_byte ^ kParity);
    return true;
  }
  // Tag 0 marks an empty slot.
  static std::uint8_t tag_of(std::uint64_t hash) {
    const auto top = static_cast<std::uint8_t>(hash >> 56);
    return top == 0 ? 1 : top;
  }

  // 2^low_bits() buckets are addressed by the low bits alone; those behind are halves split off.
  [[nodiscard]] int low_bits() const { return static_cast<int>(std::bit_width(buckets_)) - 1; }
  [[nodiscard]] std::uint32_t index_of(std::uint64_t hash) const {
    const std::uint32_t half = std::uint32_t{1} << low_bits();
    const auto index = static_cast<std::uint32_t>(hash) & (half * 2 - 1);
    return index < buckets_ ? index : index - half;
  }

  [[nodiscard]] bool segmented() const { return capacity_ >= kSegmented; }
  struct Position {
    std::uint32_t segment;
    std::uint32_t offset;
  };
  static Position position_of(std::uint32_t index) {
    if (index < kSegmented) return {0, index};
    const int level = static_cast<int>(std::bit_width(index)) - 1;
    const int bits = std::min(level - 3, int{kLargestSegmentBits});
    // Segments of all levels before this one: eight each while they grow, then by size.
    const int growing = kLargestSegmentBits + 3;
    const std::uint32_t before =
        level <= growing
            ? 1 + 8 * static_cast<std::uint32_t>(level - kSegmentedBits)
            : 1 + 8 * static_cast<std::uint32_t>(growing - kSegmentedBits) +
                  (((std::uint32_t{1} << level) - (std::uint32_t{1} << growing)) >> kLargestSegmentBits);
    const std::uint32_t within = index - (std::uint32_t{1} << level);
    return {before + (within >> bits), within & ((std::uint32_t{1} << bits) - 1)};
  }
  static std::uint32_t segment_size_at(std::uint32_t index) {
    return std::uint32_t{1} << std::min(static_cast<int>(std::bit_width(index)) - 4,
                                        int{kLargestSegmentBits});
  }

  [[nodiscard]] Bucket* bucket_at(std::uint32_t index) const {
    if (!segmented()) return static_cast<Bucket*>(storage_) + index;
    const Position p = position_of(index);
    return static_cast<Bucket**>(storage_)[p.segment] + p.offset;
  }

  static Bucket* allocate_segment(std::size_t count) {
    return static_cast<Bucket*>(allocate_lines(count * sizeof(Bucket)));
  }
  static void release_segment(Bucket* buckets, std::size_t count) {
    release_lines(buckets, count * sizeof(Bucket));
  }
  [[nodiscard]] Bucket* array() const { return static_cast<Bucket*>(storage_); }
  [[nodiscard]] Bucket** directory() const { return static_cast<Bucket**>(storage_); }

  void defragment_segment(std::uint32_t index, Relocator& relocator) {
    const Position position = position_of(index);
    if (position.offset != 0) return;
    if (index == 0)
      relocator.relocate(storage_, sizeof(Bucket*) * std::bit_ceil(position_of(capacity_ - 1).segment + 1));
    relocator.relocate(directory()[position.segment],
                       sizeof(Bucket) * (index == 0 ? kSegmented : segment_size_at(index)));
  }

  template <typename Arrays>
  void add_first_bucket(Arrays& arrays) {
    storage_ = arrays.resize(nullptr, 0, 1, 0);
    array()->clear();
    buckets_ = capacity_ = 1;
  }

  // Makes room for the bucket with index buckets_.
  template <typename Arrays>
  void reserve_one(Arrays& arrays) {
    if (buckets_ < capacity_) return;
    if (segmented()) {
      const std::uint32_t segment = position_of(buckets_).segment;
      grow_directory(segment);
      const std::uint32_t count = segment_size_at(buckets_);
      directory()[segment] = allocate_segment(count);
      capacity_ += count;
      return;
    }
    const std::uint32_t wanted = std::min(capacity_ + std::max(capacity_ / 8, 1U), kSegmented);
    if (wanted < kSegmented) {
      storage_ = arrays.resize(array(), capacity_, wanted, buckets_);
    } else {
      Bucket* first = allocate_segment(kSegmented);
      std::memcpy(static_cast<void*>(first), storage_, std::size_t{buckets_} * sizeof(Bucket));
      arrays.resize(array(), capacity_, 0, 0);
      storage_ = allocate(sizeof(Bucket*));
      directory()[0] = first;
    }
    capacity_ = wanted;
  }

  // The directory has room for the next power of two of segments; `segment` is the first new one.
  void grow_directory(std::uint32_t segment) {
    if (!std::has_single_bit(segment)) return;
    auto** grown = static_cast<Bucket**>(allocate(sizeof(Bucket*) * segment * 2));
    std::memcpy(static_cast<void*>(grown), storage_, sizeof(Bucket*) * segment);
    release(storage_, sizeof(Bucket*) * segment);
    storage_ = grown;
  }

  // Gives back what is empty, keeping one segment to spare, or a quarter of a small array, so that a size
  // that swings around an edge does not allocate each time.
  template <typename Arrays>
  void release_spare(Arrays& arrays) {
    if (capacity_ <= kSegmented) {
      if (buckets_ * 4 > capacity_ * 3) return;
      const std::uint32_t wanted = buckets_ + buckets_ / 8;
      if (segmented()) {
        Bucket* first = directory()[0];
        release(storage_, sizeof(Bucket*));
        storage_ = arrays.resize(nullptr, 0, wanted, 0);
        std::memcpy(storage_, first, std::size_t{buckets_} * sizeof(Bucket));
        release_segment(first, kSegmented);
      } else {
        storage_ = arrays.resize(array(), capacity_, wanted, buckets_);
      }
      capacity_ = wanted;
      return;
    }
    const std::uint32_t count = segment_size_at(capacity_ - 1);
    if (buckets_ + 2 * count > capacity_) return;
    const std::uint32_t segment = position_of(capacity_ - 1).segment;
    release_segment(directory()[segment], count);
    capacity_ -= count;
    if (std::has_single_bit(segment)) {
      auto** shrunk = static_cast<Bucket**>(allocate(sizeof(Bucket*) * segment));
      std::memcpy(static_cast<void*>(shrunk), storage_, sizeof(Bucket*) * segment);
      release(storage_, sizeof(Bucket*) * segment * 2);
      storage_ = shrunk;
    }
  }

  template <typename Rehash, typename Arrays>
  void split_one(Rehash&& rehash, Arrays& arrays) {
    reserve_one(arrays);
    const std::uint32_t fresh = buckets_;
    const int bits = low_bits();
    // A full power of two starts the next round with its first bucket.
    const std::uint32_t source = fresh - (std::uint32_t{1} << bits);
    Bucket* to = bucket_at(fresh);
    to->clear();
    Bucket* from = bucket_at(source);
    for (unsigned used = from->in_use(); used != 0; used &= used - 1) {
      __builtin_prefetch(untag(from->slot(std::countr_zero(used))));
    }
    ++buckets_;
    from->drain([&](std::uint8_t tag, std::uintptr_t slot) {
      const bool moves = ((rehash(*untag(slot)) >> bits) & 1) != 0;
      (moves ? to : from)->put(tag, slot);
    });
  }

  template <typename Arrays>
  void merge_one(Arrays& arrays) {
    const std::uint32_t last = buckets_ - 1;
    const int bits = static_cast<int>(std::bit_width(last)) - 1;
    Bucket* from = bucket_at(last);
    Bucket* to = bucket_at(last - (std::uint32_t{1} << bits));
    from->drain([&](std::uint8_t tag, std::uintptr_t slot) { to->put(tag, slot); });
    --buckets_;
    release_spare(arrays);
  }

  template <typename Visit>
  static void visit_bucket(const Bucket* bucket, Visit& visit) {
    for (;;) {
      const Bucket* next = bucket->chained() ? bucket->next() : nullptr;
      for (unsigned used = bucket->in_use(); used != 0; used &= used - 1) {
        visit(*untag(bucket->slot(std::countr_zero(used))));
      }
      if (next == nullptr) return;
      bucket = next;
    }
  }

  template <typename Arrays>
  void free_buckets(Arrays& arrays) {
    if (!segmented()) {
      arrays.resize(array(), capacity_, 0, 0);
    } else {
      release_segment(directory()[0], kSegmented);
      std::uint32_t segments = 1;
      for (std::uint32_t at = kSegmented; at < capacity_; ++segments) {
        const std::uint32_t count = segment_size_at(at);
        release_segment(directory()[segments], count);
        at += count;
      }
      release(storage_, sizeof(Bucket*) * std::bit_ceil(segments));
    }
    storage_ = nullptr;
    buckets_ = capacity_ = 0;
    size_ = 0;
    marks_ &= kParity;
  }

  void* storage_ = nullptr;  // Bucket[] or Bucket*[]
  std::uint64_t size_ = 0;
  std::uint64_t marks_ = 0;  // The table's parity, plus kOneMarked for each marked entry.
  std::uint32_t buckets_ = 0;
  std::uint32_t capacity_ = 0;  // buckets there is memory for
};

}  // namespace skein
