// A key and its database, for tables beside the keyspace: who watches it, who waits for it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>

namespace skein {

// Hashed as the keyspace hashes, by a seed that clients do not know: they choose the keys.
struct DbKey {
  int db;
  std::string key;
  std::uint64_t hash;
};
struct DbKeyView {
  int db;
  std::string_view key;
  std::uint64_t hash;
};

struct DbKeyHash {
  using is_transparent = void;
  template <typename AnyPlace>
  std::size_t operator()(const AnyPlace& place) const {
    return place.hash + static_cast<std::size_t>(place.db);
  }
};
struct DbKeyEqual {
  using is_transparent = void;
  template <typename One, typename Other>
  bool operator()(const One& one, const Other& other) const {
    return one.db == other.db && one.key == other.key;
  }
};

template <typename T>
using DbKeyMap = std::unordered_map<DbKey, T, DbKeyHash, DbKeyEqual>;

}  // namespace skein
