// A temporary hash set of members, which keeps them in insertion order and does not copy their strings.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include <skein/base/hash.h>
#include <skein/keyspace/values/scored_member.h>

namespace skein {

class DistinctMembers {
 public:
  DistinctMembers(std::uint64_t hash_seed, std::size_t expected)
      : seed_(hash_seed), slots_(std::bit_ceil(2 * expected + 2)) {
    members_.reserve(expected);
  }

  [[nodiscard]] std::size_t size() const { return members_.size(); }
  // Returns null if the member is missing. The pointer is valid until the next insertion.
  [[nodiscard]] ScoredMember* find(std::string_view member) {
    return member_in(slot_for(member, hash_key(member, seed_)));
  }
  // Returns false if the member already exists.
  bool add(std::string_view member, double score = 0) {
    return insert({score, member}, hash_key(member, seed_)) == nullptr;
  }
  // Adds the new members, and calls `on_repeat(existing, repeated)` for the others.
  template <typename OnRepeat>
  void add_all(std::span<const ScoredMember> members, OnRepeat&& on_repeat) {
    std::array<std::uint64_t, 16> hashes;
    while (!members.empty()) {
      const std::size_t count = std::min(members.size(), hashes.size());
      for (std::size_t i = 0; i < count; ++i) {
        hashes[i] = hash_key(members[i].member, seed_);
        __builtin_prefetch(&slots_[hashes[i] & (slots_.size() - 1)]);
      }
      for (std::size_t i = 0; i < count; ++i) {
        if (ScoredMember* existing = insert(members[i], hashes[i])) on_repeat(*existing, members[i]);
      }
      members = members.subspan(count);
    }
  }
  [[nodiscard]] std::vector<ScoredMember> take() && { return std::move(members_); }

 private:
  // The low bits of a slot hold the member's index plus one, and the high bits are those of its hash.
  static constexpr std::uint64_t kIndexMask = (std::uint64_t{1} << 40) - 1;

  ScoredMember* member_in(std::uint64_t slot) {
    return slot != 0 ? &members_[(slot & kIndexMask) - 1] : nullptr;
  }
  // Returns the member's slot, or the free slot in which it belongs.
  std::uint64_t& slot_for(std::string_view member, std::uint64_t hash) {
    for (std::uint64_t i = hash;; ++i) {
      std::uint64_t& slot = slots_[i & (slots_.size() - 1)];
      if (slot == 0 || ((slot ^ hash) <= kIndexMask && member_in(slot)->member == member)) return slot;
    }
  }
  // Returns the existing member, or null if `one` was added.
  ScoredMember* insert(const ScoredMember& one, std::uint64_t hash) {
    std::uint64_t& slot = slot_for(one.member, hash);
    if (slot != 0) return member_in(slot);
    members_.push_back(one);
    slot = (hash & ~kIndexMask) | size();
    if (2 * size() > slots_.size()) grow();
    return nullptr;
  }
  [[gnu::noinline]] void grow() {
    slots_.assign(2 * slots_.size(), 0);
    for (std::size_t i = 0; i < size(); ++i) {
      const std::uint64_t hash = hash_key(members_[i].member, seed_);
      slot_for(members_[i].member, hash) = (hash & ~kIndexMask) | (i + 1);
    }
  }

  std::uint64_t seed_;
  std::vector<std::uint64_t> slots_;  // The size is a power of two, and at least half of the slots are 0.
  std::vector<ScoredMember> members_;
};

}  // namespace skein
