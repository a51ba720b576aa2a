// A map keyed by database number and key name, used for watched keys and the keys that clients are blocked
// on.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>

namespace skein {

// `hash` is the keyspace's seeded hash of the key, so clients cannot craft collisions.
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
  template <typename AnyKey>
  std::size_t operator()(const AnyKey& key) const {
    return key.hash + static_cast<std::size_t>(key.db);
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
