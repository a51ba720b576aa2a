// One cache line of a hash table, and the chain of overflow buckets that follows it when it is full.
//
// A bucket has nine slots. Each consists of a six-byte pointer and a tag, which is one byte of the key's
// hash. Tag 0 marks an empty slot. A full bucket uses its last slot as the link to an overflow bucket. That
// bucket usually holds few pointers, so it starts as half a cache line with three slots. A half bucket is
// always the last of its chain. Hashing and the number of buckets are in bucket_table.h.
#pragma once

#include <bit>
#include <cstdint>
#include <cstring>

#ifdef __SSE2__
#include <emmintrin.h>
#endif

#include <skein/base/assert.h>
#include <skein/base/memory.h>
#include <skein/base/relocator.h>

namespace skein {

// The allocator must align a bucket to a cache line, and a half bucket to half of one.
class Bucket {
 public:
  static constexpr int kSlots = 9;
  static constexpr int kHalfSlots = 3;
  static constexpr std::size_t kPointerBytes = 6;

  // These access a pointer by its address in a bucket. The load includes the two bytes before the pointer,
  // because the two after it may lie outside the bucket.
  [[nodiscard]] static std::uintptr_t load(const char* pointer) {
    std::uint64_t word;
    std::memcpy(&word, pointer - 2, sizeof word);
    return word >> 16;
  }
  static void store(char* pointer, std::uintptr_t value) {
    // Linux hands out larger addresses only to a program that asks for them.
    SKEIN_ASSERT(value >> 48 == 0);
    std::memcpy(pointer, &value, kPointerBytes);
  }

  [[nodiscard]] char* pointer(int i) { return &pointers_[static_cast<unsigned>(i) * kPointerBytes]; }
  [[nodiscard]] std::uintptr_t slot(int i) const {
    return load(&pointers_[static_cast<unsigned>(i) * kPointerBytes]);
  }
  [[nodiscard]] std::uint8_t tag(int i) const { return tags_[i]; }

  [[nodiscard]] bool chained() const { return link_ != Link::kNone; }
  [[nodiscard]] Bucket* next() const { return reinterpret_cast<Bucket*>(slot(kSlots - 1)); }
  // These return one bit for each slot. The link does not count as in use.
  [[nodiscard]] unsigned in_use() const { return matches(0) ^ kAllSlots; }
  [[nodiscard]] unsigned matches(std::uint8_t wanted) const {
#ifdef __SSE2__
    const __m128i bytes = _mm_loadu_si128(reinterpret_cast<const __m128i*>(this));
    const __m128i pattern = _mm_set1_epi32(static_cast<int>(wanted * 0x01010101U));
    return static_cast<unsigned>(_mm_movemask_epi8(_mm_cmpeq_epi8(bytes, pattern))) & kAllSlots;
#else
    return matches_portably(wanted);
#endif
  }
  [[nodiscard]] unsigned matches_portably(std::uint8_t wanted) const {
    constexpr std::uint64_t kOnes = 0x0101010101010101;
    constexpr std::uint64_t kLowBits = kOnes * 0x7f;
    std::uint64_t word;
    std::memcpy(&word, tags_, sizeof word);
    word ^= kOnes * wanted;
    const std::uint64_t zero_bytes = ~(((word & kLowBits) + kLowBits) | word | kLowBits);
    const auto first_eight = static_cast<unsigned>(((zero_bytes >> 7) * 0x0102040810204080) >> 56);
    return first_eight | (tags_[8] == wanted ? 0x100U : 0U);
  }

  // Returns whether a pointer in the chain has its lowest bit set. That bit is clear in empty slots and
  // links.
  [[nodiscard]] bool has_marked() const {
    for (const Bucket* bucket = this;; bucket = bucket->next()) {
      if (bucket->has_odd_pointer<kSlots>()) return true;
      if (bucket->link_ != Link::kWhole)
        return bucket->chained() && bucket->next()->has_odd_pointer<kHalfSlots>();
    }
  }
  void clear() { *this = Bucket{}; }
  void erase(int i) {
    tags_[i] = 0;
    *pointer(i) = 0;
  }
  // Erases slot `i` of `holder`, a bucket of this chain. A pointer from the last bucket fills the gap, so
  // that the chain is never longer than necessary.
  void erase_from_chain(Bucket& holder, int i) {
    holder.erase(i);
    if (!chained()) return;
    Bucket* parent = this;
    while (parent->next()->chained()) parent = parent->next();
    Bucket* const last = parent->next();
    if (last != &holder) last->move_one_to(holder, i);
    const unsigned left = last->in_use();
    if (parent->link_ == Link::kWhole) {
      if (std::popcount(left) <= kHalfSlots)
        parent->drain([&](std::uint8_t its_tag, std::uintptr_t value) { parent->put(its_tag, value); });
    } else if ((left & (left - 1)) == 0) {
      last->move_one_to(*parent, kSlots - 1);
      parent->link_ = Link::kNone;
      release(last, kHalf);
    }
  }

  // Stores a pointer in the first empty slot of the chain. The tag must not be 0.
  void put(std::uint8_t its_tag, std::uintptr_t value) {
    for (Bucket* bucket = this;; bucket = bucket->next()) {
      if (bucket->put_here(its_tag, value, bucket->chained() ? kAllSlots >> 1 : kAllSlots)) return;
      if (!bucket->chained()) bucket->begin_half();
      if (bucket->link_ != Link::kHalf) continue;
      if (bucket->next()->put_here(its_tag, value, (1U << kHalfSlots) - 1)) return;
      bucket->widen_half();
    }
  }

  // Empties the chain, frees its overflow buckets, and passes each tag and pointer to `each`, which may put
  // them back.
  template <typename Each>
  void drain(Each&& each) {
    const Bucket copy = *this;
    clear();
    for (const Bucket* bucket = &copy; bucket != nullptr;
         bucket = bucket->chained() ? bucket->next() : nullptr) {
      for (unsigned used = bucket->in_use(); used != 0; used &= used - 1) {
        const int i = std::countr_zero(used);
        each(bucket->tag(i), bucket->slot(i));
      }
    }
    copy.free_chain();
  }

  // Frees the overflow buckets without clearing the link to them.
  void free_chain() const {
    for (Bucket bucket = *this; bucket.chained();) {
      Bucket* gone = bucket.next();
      if (bucket.link_ == Link::kHalf) return release(gone, kHalf);
      bucket = *gone;
      release_lines(gone, sizeof(Bucket));
    }
  }

  void defragment_chain(Relocator& relocator) {
    for (Bucket* bucket = this; bucket->chained(); bucket = bucket->next()) {
      Bucket* overflow = bucket->next();
      if (relocator.relocate(overflow, bucket->link_ == Link::kHalf ? kHalf : sizeof(Bucket)))
        bucket->link_to(overflow, bucket->link_);
    }
  }

 private:
  enum class Link : std::uint8_t { kNone, kHalf, kWhole };
  static constexpr unsigned kAllSlots = (1U << kSlots) - 1;
  static constexpr std::size_t kHalf = kCacheLine / 2;

  template <int kCount>
  [[nodiscard]] bool has_odd_pointer() const {
    int all = 0;
#pragma GCC unroll 9
    for (std::size_t i = 0; i < kCount; ++i) all |= pointers_[i * kPointerBytes];
    return (all & 1) != 0;
  }

  bool put_here(std::uint8_t its_tag, std::uintptr_t value, unsigned allowed) {
    const unsigned empty = matches(0) & allowed;
    if (empty == 0) return false;
    const int i = std::countr_zero(empty);
    tags_[i] = its_tag;
    store(pointer(i), value);
    return true;
  }

  void move_one_to(Bucket& other, int to) {
    const int from = std::countr_zero(in_use());
    other.tags_[to] = tags_[from];
    store(other.pointer(to), slot(from));
    erase(from);
  }

  void link_to(const Bucket* overflow, Link kind) {
    erase(kSlots - 1);
    store(pointer(kSlots - 1), reinterpret_cast<std::uintptr_t>(overflow));
    link_ = kind;
  }

  void begin_half() {
    auto* half = static_cast<Bucket*>(std::memset(allocate(kHalf), 0, kHalf));
    half->tags_[0] = tags_[kSlots - 1];
    store(half->pointer(0), slot(kSlots - 1));
    link_to(half, Link::kHalf);
  }

  void widen_half() {
    auto* whole = static_cast<Bucket*>(allocate_lines(sizeof(Bucket)));
    whole->clear();
    std::memcpy(static_cast<void*>(whole), next(), kHalf);
    release(next(), kHalf);
    link_to(whole, Link::kWhole);
  }

  std::uint8_t tags_[kSlots];
  Link link_;
  char pointers_[kSlots * kPointerBytes];
};
static_assert(sizeof(Bucket) == kCacheLine);
static_assert(std::endian::native == std::endian::little);

}  // namespace skein
