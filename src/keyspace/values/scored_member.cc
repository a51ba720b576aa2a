// A radix sort that starts with the most significant bits. It treats a member as a sequence of 64-bit keys:
// the score, followed by eight bytes of the name at a time. A later key is read only where the earlier ones
// tie.
#include <skein/keyspace/values/scored_member.h>

#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstring>
#include <span>
#include <utility>

namespace skein {

namespace {

// Ranges of up to this many members are sorted by comparison.
constexpr std::size_t kShortRadixRange = 16;

struct RadixItem {
  std::uint64_t key;
  const ScoredMember* member;
};

std::uint64_t radix_key(const ScoredMember& one, std::size_t depth) {
  if (depth == 0) {
    // Adding 0 turns -0 into 0.
    const auto bits = std::bit_cast<std::uint64_t>(one.score + 0.0);
    return one.score < 0 ? ~bits : bits | std::uint64_t{1} << 63;
  }
  std::uint64_t key = 0;
  if (const std::size_t at = (depth - 1) * sizeof key; at < one.member.size())
    std::memcpy(&key, one.member.data() + at, std::min(sizeof key, one.member.size() - at));
  return std::byteswap(key);
}

// Sorts items that hold their key number `depth`. `spare` is scratch space for as many items.
void radix_sort(std::span<RadixItem> items, RadixItem* spare, std::size_t depth) {
  constexpr std::size_t kMaxKeyDepth = 4;
  constexpr std::size_t kMaxRadix = 2048;
  if (items.size() <= kShortRadixRange || depth > kMaxKeyDepth) {
    return std::sort(items.begin(), items.end(), [](const RadixItem& a, const RadixItem& b) {
      return a.key != b.key ? a.key < b.key : *a.member < *b.member;
    });
  }
  std::uint64_t low = UINT64_MAX;
  std::uint64_t high = 0;
  for (const RadixItem& item : items) {
    low = std::min(low, item.key);
    high = std::max(high, item.key);
  }
  if (low == high) {
    for (RadixItem& item : items) item.key = radix_key(*item.member, depth + 1);
    return radix_sort(items, spare, depth + 1);
  }
  // Divide the range of the keys into about one bucket per item.
  const auto shift = std::bit_width((high - low) / std::min(2 * items.size(), kMaxRadix));
  std::vector<std::size_t> offsets(((high - low) >> shift) + 1);
  for (const RadixItem& item : items) ++offsets[(item.key - low) >> shift];
  std::size_t total = 0;
  for (std::size_t& offset : offsets) total += std::exchange(offset, total);
  for (const RadixItem& item : items) spare[offsets[(item.key - low) >> shift]++] = item;
  std::copy_n(spare, items.size(), items.begin());
  std::size_t begin = 0;
  for (const std::size_t end : offsets) {
    if (end - begin > 1) radix_sort(items.subspan(begin, end - begin), spare, depth);
    begin = end;
  }
}

}  // namespace

void sort_members(std::vector<ScoredMember>& members) {
  if (std::is_sorted(members.begin(), members.end())) return;
  if (std::is_sorted(members.rbegin(), members.rend())) return std::reverse(members.begin(), members.end());
  if (members.size() <= kShortRadixRange) return std::sort(members.begin(), members.end());
  std::vector<RadixItem> items(members.size());
  for (std::size_t i = 0; i < items.size(); ++i) items[i] = {radix_key(members[i], 0), &members[i]};
  radix_sort(items, std::vector<RadixItem>(items.size()).data(), 0);
  std::vector<ScoredMember> sorted;
  sorted.reserve(items.size());
  for (const RadixItem& item : items) sorted.push_back(*item.member);
  members = std::move(sorted);
}

}  // namespace skein
