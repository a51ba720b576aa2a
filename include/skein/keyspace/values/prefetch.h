// Overlaps the cache misses of a command that accesses many fields or members of one large value.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

#include <skein/keyspace/values/value_object.h>

namespace skein {

// Calls `visit(i)` for each index below `count`, after prefetching the field or member `name_at(i)`. `object`
// may be null. `visit` may modify the object, but must not free it.
template <typename NameAt, typename Visit>
void each_prefetched(const ValueObject* object, std::size_t count, NameAt&& name_at, Visit&& visit) {
  constexpr std::size_t kGroup = 16;
  const bool prefetches = count > 2 && object != nullptr && object->exceeds_cache();
  for (std::size_t first = 0; first < count; first += kGroup) {
    const std::size_t end = std::min(first + kGroup, count);
    bool has_more = prefetches;
    for (int step = 0; has_more; ++step) {
      has_more = false;
      for (std::size_t i = first; i < end; ++i) {
        const std::string_view name = name_at(i);
        has_more |= object->fetch_part({&name, 1}, step);
      }
    }
    for (std::size_t i = first; i < end; ++i) visit(i);
  }
}

}  // namespace skein
