#include <skein/keyspace/ttl_hints.h>

#include <algorithm>
#include <bit>
#include <utility>

namespace skein {

bool TtlHints::fit(std::size_t buckets) {
  const std::size_t count = std::max<std::size_t>(std::bit_floor(buckets) / kWordBits, 1);
  if (count != words_.size()) {
    const auto old = std::exchange(words_, std::vector<std::uint64_t>(count));
    // A larger bitmap repeats the old one, and a smaller one is the union of its parts.
    for (std::size_t i = 0; !old.empty() && i < std::max(count, old.size()); ++i)
      words_[i & (count - 1)] |= old[i & (old.size() - 1)];
  }
  return buckets >= kWordBits;
}

std::uint32_t TtlHints::next(std::uint32_t group) const {
  for (; group < size(); group = (group | (kWordBits - 1)) + 1) {
    if (const std::uint64_t bits = words_[group / kWordBits] >> group % kWordBits; bits != 0)
      return group + static_cast<std::uint32_t>(std::countr_zero(bits));
  }
  return static_cast<std::uint32_t>(size());
}

}  // namespace skein
