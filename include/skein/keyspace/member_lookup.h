// Looks up many members in one set or sorted set. It prefetches in a large value, and builds a temporary
// index for a listpack.
#pragma once

#include <cmath>
#include <cstddef>
#include <optional>
#include <string_view>

#include <skein/keyspace/entry.h>
#include <skein/keyspace/packed/listpack_index.h>
#include <skein/keyspace/values/prefetch.h>

namespace skein {

class MemberLookup {
 public:
  // The value must not change while the lookup is in use.
  explicit MemberLookup(const Entry& entry);

  // Calls `visit(i, score)` for each index below `count`, with the score of the member `name_at(i)`. The
  // score is nullopt for a missing member, and 1 for a member of a set.
  template <typename NameAt, typename Visit>
  void find_each(std::size_t count, NameAt&& name_at, Visit&& visit) {
    expect(count);
    each_prefetched(object_, count, name_at, [&](std::size_t i) {
      const double score = find(name_at(i));
      visit(i, std::isnan(score) ? std::nullopt : std::optional(score));
    });
  }

 private:
  void expect(std::size_t lookups);
  // Returns NaN for a missing member, because gcc builds a returned optional in memory, which stalls the CPU.
  [[nodiscard]] double find(std::string_view member) const;

  const ValueObject* object_;
  std::string_view bytes_;
  Encoding encoding_;
  std::size_t lookups_ = 0;
  std::optional<packed::ListpackIndex> index_;
};

}  // namespace skein
