// Overlaps the cache misses of a walk over scattered objects, also when the walk crosses many small tables.
#pragma once

#include <array>
#include <cstddef>
#include <vector>

namespace skein {

// Calls `walk(add)`, which must pass objects of type T to `add` without reading them. Each object is
// prefetched at once, and passed to `visit` after several more have been added. The order is preserved.
template <typename T, typename Walk, typename Visit>
void visit_prefetched(Walk&& walk, Visit&& visit) {
  // This is about the number of cache misses that a core can have in flight.
  constexpr std::size_t kDepth = 16;
  std::array<T*, kDepth> queue{};
  std::size_t added = 0;
  walk([&](T& object) {
    // The header and key of an entry often cross into a second cache line.
    __builtin_prefetch(&object);
    __builtin_prefetch(reinterpret_cast<const char*>(&object) + 31);
    T* const oldest = queue[added % kDepth];
    queue[added++ % kDepth] = &object;
    if (oldest != nullptr) visit(*oldest);
  });
  for (std::size_t i = added > kDepth ? added - kDepth : 0; i < added; ++i) visit(*queue[i % kDepth]);
}

template <typename T, typename Visit>
void visit_prefetched(const std::vector<T*>& objects, Visit&& visit) {
  const auto each = [&](const auto& add) {
    for (T* object : objects) add(*object);
  };
  visit_prefetched<T>(each, visit);
}

}  // namespace skein
