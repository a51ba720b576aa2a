// Some members of a sorted set in their order, with their scores, in one allocation.
//
//   header | scores | offsets of records | a byte of each member's hash | free | records
//
// Scores lie side by side, so that a search reads a line or two of them; records (a byte of length and the
// member, or a pointer to a long one) lie in no order. The arrays have room for some members more than there
// are.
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
  // The only leaf of a small set may have less.
  static constexpr std::size_t kFirstBytes = 256;
  static constexpr unsigned kMost = 128;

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
  // Long members stay with whoever has their records.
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
  // What a member takes beside its score, tag and offset; good until the leaf changes.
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
  // A long member is copied into an allocation of its own.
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
  // Bytes of its own that a record leads to; 0 of a short one.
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

  // Where this member is, or `count`.
  [[nodiscard]] unsigned find(std::uint8_t tag, std::string_view wanted) const {
    const std::uint8_t* first = tags();
    const std::uint8_t* end = first + count;
    for (const std::uint8_t* at = first; at != end; ++at) {
      at = static_cast<const std::uint8_t*>(std::memchr(at, tag, static_cast<std::size_t>(end - at)));
      if (at == nullptr) break;
      const auto i = static_cast<unsigned>(at - first);
      if (member(i) == wanted) return i;
    }
    return count;
  }
  // What `find` reads first, and then the record it probably ends at.
  [[gnu::always_inline]] void prefetch_tags() const {
    __builtin_prefetch(tags());
    __builtin_prefetch(tags() + kCacheLine);
    __builtin_prefetch(offsets());
    __builtin_prefetch(offsets() + kCacheLine / sizeof(std::uint16_t));
  }
  [[gnu::always_inline]] void prefetch_record(std::uint8_t tag) const {
    const void* at = std::memchr(tags(), tag, count);
    if (at == nullptr) return;
    __builtin_prefetch(bytes() + offsets()[static_cast<const std::uint8_t*>(at) - tags()]);
  }
  // The first that does not come before this one.
  [[nodiscard]] unsigned lower(double score, std::string_view wanted) const {
    return partition([&](unsigned i) {
      const double there = this->score(i);
      return there < score || (there == score && member(i) < wanted);
    });
  }
  // The first for which `is_before` is false; it is true for all in front of that one.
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

  // Bytes of members, their arrays' part included.
  [[nodiscard]] std::size_t used() const { return capacity_ - std::size_t{records_} + count * kArrays; }
  static constexpr std::size_t kArrays = sizeof(double) + sizeof(std::uint16_t) + 1;
  [[nodiscard]] bool fits(std::size_t record) const {
    return count < kMost && array_end(room_for(count + 1U)) + record <= records_;
  }

  // `fits` it. The record's bytes are the caller's to write.
  char* insert(unsigned at, double score, std::uint8_t tag, std::size_t record) {
    const unsigned wanted = room_for(count + 1U);
    if (slots_ < count + 1U || array_end(slots_) + record > records_) set_room(wanted);
    std::memmove(tags() + at + 1, tags() + at, count - at);
    std::memmove(offsets() + at + 1, offsets() + at, (count - at) * sizeof(std::uint16_t));
    std::memmove(scores() + at + 1, scores() + at, (count - at) * sizeof(double));
    records_ = static_cast<std::uint16_t>(records_ - record);
    scores()[at] = score;
    offsets()[at] = records_;
    tags()[at] = tag;
    ++count;
    return bytes() + records_;
  }
  void append(const ScoreLeaf& from, unsigned i) {
    const std::string_view bytes = from.record(i);
    std::memcpy(insert(count, from.score(i), from.tag(i), bytes.size()), bytes.data(), bytes.size());
  }
  // A long member's bytes stay.
  void erase(unsigned at) {
    const std::uint16_t gone = offsets()[at];
    const std::size_t size = record(at).size();
    std::memmove(bytes() + records_ + size, bytes() + records_, gone - records_);
    std::uint16_t* all = offsets();
    for (unsigned i = 0; i < count; ++i) {
      if (all[i] < gone) all[i] = static_cast<std::uint16_t>(all[i] + size);
    }
    records_ = static_cast<std::uint16_t>(records_ + size);
    const unsigned behind = count - at - 1;
    std::memmove(scores() + at, scores() + at + 1, behind * sizeof(double));
    std::memmove(offsets() + at, offsets() + at + 1, behind * sizeof(std::uint16_t));
    std::memmove(tags() + at, tags() + at + 1, behind);
    --count;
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
  [[nodiscard]] static unsigned room_for(unsigned members) { return (members + kStep - 1) / kStep * kStep; }
  [[nodiscard]] static std::size_t array_end(unsigned slots) { return sizeof(ScoreLeaf) + slots * kArrays; }
  // Offsets and tags move; scores begin where they began.
  void set_room(unsigned slots) {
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

  std::uint16_t slots_;     // members the arrays have room for
  std::uint16_t records_;   // where the lowest record begins
  std::uint16_t capacity_;  // bytes in all
};
static_assert(sizeof(ScoreLeaf) == 40);

}  // namespace skein
