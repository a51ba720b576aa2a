// A leaf of the sorted set's B+ tree. It holds consecutive members and their scores in one allocation:
//
//   header | scores | record offsets | tags (one hash byte per member) | free space | records
//
// The three arrays are in sort order and have some spare capacity. Scores are contiguous, so that a search
// touches few cache lines. Records are unordered; each is a length byte and the member, or a pointer to a
// long member.
#pragma once

#include <cstdint>
#include <cstring>
#include <string_view>

#include <skein/base/memory.h>
#include <skein/base/relocator.h>

namespace skein {

struct ScoreNode;

struct ScoreLeaf {
  static constexpr std::size_t kBytes = 2048;
  // A tree's first leaf starts at this size, and doubles until it reaches kBytes.
  static constexpr std::size_t kFirstBytes = 256;
  static constexpr unsigned kMaxCount = 128;

  ScoreNode* parent;
  ScoreLeaf* previous;
  ScoreLeaf* next;
  std::uint32_t id;
  std::uint16_t count;

  static ScoreLeaf* create(std::uint32_t id, std::size_t bytes = kBytes) {
    auto* leaf = static_cast<ScoreLeaf*>(allocate(bytes));
    leaf->capacity_ = static_cast<std::uint16_t>(bytes);
    leaf->parent = nullptr;
    leaf->previous = leaf->next = nullptr;
    leaf->id = id;
    leaf->clear();
    return leaf;
  }
  // Frees the leaf. The separate allocations of long members are not freed, because those members may have
  // moved to another leaf.
  static void destroy(ScoreLeaf* leaf) { release(leaf, leaf->capacity_); }
  void clear() {
    count = slots_ = 0;
    records_ = capacity_;
  }
  [[nodiscard]] std::size_t capacity() const { return capacity_; }

  [[nodiscard]] double score(unsigned i) const { return scores()[i]; }
  void set_score(unsigned i, double score) { scores()[i] = score; }
  [[nodiscard]] std::uint8_t tag(unsigned i) const { return tags()[i]; }
  [[nodiscard]] std::string_view member(unsigned i) const { return member_of(record(i)); }
  // Returns the encoded record of member `i`. It is valid until the leaf changes.
  [[nodiscard]] std::string_view record(unsigned i) const {
    const char* at = bytes() + offsets()[i];
    const auto size = static_cast<std::uint8_t>(*at);
    return {at, size == kLong ? kLongRecord : std::size_t{1} + size};
  }

  [[nodiscard]] static std::string_view member_of(std::string_view record) {
    if (!is_long(record)) return record.substr(1);
    const Long there = long_of(record);
    return {there.data, there.size};
  }
  [[nodiscard]] static std::size_t record_size(std::string_view member) {
    return member.size() < kLong ? 1 + member.size() : kLongRecord;
  }
  // Encodes `member` as a record at `to`. If the member has kLong bytes or more, it is copied to a separate
  // allocation, and the record points to that.
  static void write_record(char* to, std::string_view member) {
    if (member.size() < kLong) {
      *to = static_cast<char>(member.size());
      std::memcpy(to + 1, member.data(), member.size());
      return;
    }
    Long there{static_cast<char*>(allocate(member.size())), member.size()};
    std::memcpy(there.data, member.data(), member.size());
    *to = static_cast<char>(kLong);
    std::memcpy(to + 1, &there, sizeof there);
  }
  // Returns the size of a long member's separate allocation, or 0 if the member is stored inline.
  static std::size_t long_size(std::string_view record) { return is_long(record) ? long_of(record).size : 0; }
  static void free_long(std::string_view record) {
    if (is_long(record)) release(long_of(record).data, long_of(record).size);
  }
  void defragment_long_members(Relocator& relocator) {
    for (unsigned i = 0; i < count; ++i) {
      if (!is_long(record(i))) continue;
      Long there = long_of(record(i));
      if (relocator.relocate(there.data, there.size))
        std::memcpy(bytes() + offsets()[i] + 1, &there, sizeof there);
    }
  }

  // Returns the member's index, or `count` if it is not in this leaf.
  [[nodiscard]] unsigned find(std::uint8_t tag, std::string_view wanted) const {
    unsigned i = find_tag(tag, 0);
    while (i < count && member(i) != wanted) i = find_tag(tag, i + 1);
    return i;
  }
  // Returns the first index from `from` on that has this tag, or `count`.
  [[nodiscard]] unsigned find_tag(std::uint8_t tag, unsigned from) const {
    const auto* at = static_cast<const std::uint8_t*>(std::memchr(tags() + from, tag, count - from));
    return at != nullptr ? static_cast<unsigned>(at - tags()) : count;
  }
  // Prefetches for find(). Each step reads what the previous one fetched: the header, then the tags and
  // offsets, and then the first record and score with this tag.
  static constexpr int kPrefetchSteps = 3;
  void prefetch(std::uint8_t tag, int step) const {
    if (step == 0) {
      __builtin_prefetch(this);
    } else if (step == 1) {
      __builtin_prefetch(tags());
      __builtin_prefetch(tags() + kCacheLine);
      __builtin_prefetch(offsets());
      __builtin_prefetch(offsets() + kCacheLine / sizeof(std::uint16_t));
    } else if (const unsigned i = find_tag(tag, 0); i < count) {
      __builtin_prefetch(bytes() + offsets()[i]);
      __builtin_prefetch(scores() + i);
    }
  }
  // Returns the index of the first member that does not sort before (score, wanted), like std::lower_bound.
  [[nodiscard]] unsigned lower(double score, std::string_view wanted) const {
    return partition([&](unsigned i) {
      const double there = this->score(i);
      return there < score || (there == score && member(i) < wanted);
    });
  }
  // Returns the first index for which `is_before` is false, like std::partition_point.
  template <typename IsBefore>
  [[nodiscard]] unsigned partition(IsBefore&& is_before) const {
    unsigned from = 0;
    unsigned to = count;
    while (from < to) {
      const unsigned middle = (from + to) / 2;
      if (is_before(middle)) {
        from = middle + 1;
      } else {
        to = middle;
      }
    }
    return from;
  }

  // Returns the bytes used by the members' records, scores, offsets and tags.
  [[nodiscard]] std::size_t used() const { return capacity_ - std::size_t{records_} + count * kArrays; }
  static constexpr std::size_t kArrays = sizeof(double) + sizeof(std::uint16_t) + 1;
  // An upper bound for `count`. Evening out the bytes of two leaves can take one of them beyond kMaxCount.
  static constexpr std::size_t kCountBound = kBytes / (kArrays + 1);
  [[nodiscard]] bool fits(std::size_t record) const {
    return count < kMaxCount && array_end(slots_for(count + 1U)) + record <= records_;
  }

  // Inserts a member at index `at`, and returns the address at which the caller must write its record.
  // Requires fits(record).
  char* insert(unsigned at, double score, std::uint8_t tag, std::size_t record) {
    const unsigned wanted = slots_for(count + 1U);
    if (slots_ < count + 1U || array_end(slots_) + record > records_) resize_arrays(wanted);
    if (at < count) {
      std::memmove(tags() + at + 1, tags() + at, count - at);
      std::memmove(offsets() + at + 1, offsets() + at, (count - at) * sizeof(std::uint16_t));
      std::memmove(scores() + at + 1, scores() + at, (count - at) * sizeof(double));
    }
    records_ = static_cast<std::uint16_t>(records_ - record);
    scores()[at] = score;
    offsets()[at] = records_;
    tags()[at] = tag;
    ++count;
    return bytes() + records_;
  }
  // Appends the members of another leaf from index `first` up to `end`. They must fit.
  void append(const ScoreLeaf& from, unsigned first, unsigned end) {
    if (first == end) return;
    resize_arrays(slots_for(count + end - first));
    std::memcpy(scores() + count, from.scores() + first, (end - first) * sizeof(double));
    std::memcpy(tags() + count, from.tags() + first, end - first);
    // A copy of constant size is faster. The excess before the record lands in the free space.
    constexpr std::size_t kBlock = 32;
    const std::size_t lowest_block_end = array_end(slots_) + kBlock;
    std::uint16_t* offset = offsets() + count;
    std::size_t at = records_;
    for (unsigned i = first; i < end; ++i) {
      const std::string_view one = from.record(i);
      if (one.size() <= kBlock && at >= lowest_block_end) {
        std::memcpy(bytes() + at - kBlock, one.data() + one.size() - kBlock, kBlock);
      } else {
        std::memmove(bytes() + at - one.size(), one.data(), one.size());
      }
      at -= one.size();
      *offset++ = static_cast<std::uint16_t>(at);
    }
    records_ = static_cast<std::uint16_t>(at);
    count = static_cast<std::uint16_t>(count + end - first);
  }
  // Removes the member at index `at`. If the member has a separate allocation, this does not free it.
  void erase(unsigned at) {
    const std::uint16_t gone = offsets()[at];
    const std::size_t size = record(at).size();
    std::memmove(bytes() + records_ + size, bytes() + records_, gone - records_);
    // The arrays grow by kStep slots, so the offsets can be updated in whole vectors.
    using Offsets [[gnu::vector_size(kStep * sizeof(std::int16_t))]] = std::int16_t;
    for (std::uint16_t *group = offsets(), *end = group + count; group < end; group += kStep) {
      Offsets some;
      std::memcpy(&some, group, sizeof some);
      some += (some < static_cast<std::int16_t>(gone)) & static_cast<std::int16_t>(size);
      std::memcpy(group, &some, sizeof some);
    }
    records_ = static_cast<std::uint16_t>(records_ + size);
    const unsigned after = count - at - 1;
    std::memmove(scores() + at, scores() + at + 1, after * sizeof(double));
    std::memmove(offsets() + at, offsets() + at + 1, after * sizeof(std::uint16_t));
    std::memmove(tags() + at, tags() + at + 1, after);
    --count;
  }
  // Like erase(), for `number` members starting at index `first`.
  void erase(unsigned first, unsigned number) {
    if (number == count) return clear();
    while (number > 0) erase(first + --number);
  }

 private:
  static constexpr std::uint8_t kLong = 255;
  struct Long {
    char* data;
    std::size_t size;
  };
  static constexpr std::size_t kLongRecord = 1 + sizeof(Long);
  static constexpr unsigned kStep = 8;

  [[nodiscard]] static bool is_long(std::string_view record) {
    return static_cast<std::uint8_t>(record[0]) == kLong;
  }
  [[nodiscard]] static Long long_of(std::string_view record) {
    Long there;
    std::memcpy(&there, record.data() + 1, sizeof there);
    return there;
  }
  [[nodiscard]] static unsigned slots_for(unsigned members) { return (members + kStep - 1) / kStep * kStep; }
  [[nodiscard]] static std::size_t array_end(unsigned slots) { return sizeof(ScoreLeaf) + slots * kArrays; }
  // Resizes the three arrays to `slots` entries. The scores stay in place, and the offsets and tags move.
  void resize_arrays(unsigned slots) {
    char* const from = bytes() + sizeof(ScoreLeaf);
    char* const old_offsets = from + slots_ * sizeof(double);
    char* const old_tags = old_offsets + slots_ * sizeof(std::uint16_t);
    char* const new_offsets = from + slots * sizeof(double);
    char* const new_tags = new_offsets + slots * sizeof(std::uint16_t);
    if (slots > slots_) {
      std::memmove(new_tags, old_tags, count);
      std::memmove(new_offsets, old_offsets, count * sizeof(std::uint16_t));
    } else {
      std::memmove(new_offsets, old_offsets, count * sizeof(std::uint16_t));
      std::memmove(new_tags, old_tags, count);
    }
    slots_ = static_cast<std::uint16_t>(slots);
  }

  [[nodiscard]] char* bytes() { return reinterpret_cast<char*>(this); }
  [[nodiscard]] const char* bytes() const { return reinterpret_cast<const char*>(this); }
  [[nodiscard]] double* scores() { return reinterpret_cast<double*>(this + 1); }
  [[nodiscard]] const double* scores() const { return reinterpret_cast<const double*>(this + 1); }
  [[nodiscard]] std::uint16_t* offsets() { return reinterpret_cast<std::uint16_t*>(scores() + slots_); }
  [[nodiscard]] const std::uint16_t* offsets() const {
    return reinterpret_cast<const std::uint16_t*>(scores() + slots_);
  }
  [[nodiscard]] std::uint8_t* tags() { return reinterpret_cast<std::uint8_t*>(offsets() + slots_); }
  [[nodiscard]] const std::uint8_t* tags() const {
    return reinterpret_cast<const std::uint8_t*>(offsets() + slots_);
  }

  std::uint16_t slots_;     // The capacity of the score, offset and tag arrays.
  std::uint16_t records_;   // The offset of the record area, which grows downwards.
  std::uint16_t capacity_;  // The size of the whole allocation in bytes.
};
static_assert(sizeof(ScoreLeaf) == 40);

}  // namespace skein
