// A bitmap with one bit for each group of buckets in a key table. If a bit is clear, no key in that group has
// a TTL. Active expiry and the volatile eviction policies use it to find a few such keys among many.
//
// A bit is set when a key gets a TTL, and cleared only by a walk that finds none in the group. The bitmap is
// indexed by the low bits of the hash, so it stays valid when buckets are split or merged.
#pragma once

#include <cstdint>
#include <vector>

namespace skein {

class TtlHints {
 public:
  // Records that the key with this hash has a TTL. `buckets` is the table's current size.
  void add(std::uint64_t hash, std::size_t buckets) {
    if (buckets >= 2 * size()) [[unlikely]]
      fit(buckets);
    words_[(hash & (size() - 1)) / kWordBits] |= std::uint64_t{1} << hash % kWordBits;
  }
  // Resizes the bitmap for a table of this size. Returns false if the table is too small to use hints; next()
  // and clear() must then not be called.
  bool fit(std::size_t buckets);
  // Returns the first group at or after `group` whose bit is set, or the number of groups if there is none.
  [[nodiscard]] std::uint32_t next(std::uint32_t group) const;
  void clear(std::uint32_t group) { words_[group / kWordBits] &= ~(std::uint64_t{1} << group % kWordBits); }

 private:
  static constexpr std::uint32_t kWordBits = 64;
  [[nodiscard]] std::size_t size() const { return words_.size() * kWordBits; }

  std::vector<std::uint64_t> words_;
};

}  // namespace skein
