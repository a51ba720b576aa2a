// Maps the names of a large object to the positions of its members, by linear probing. It stores only hashes,
// so the caller compares the names.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include <skein/base/hash.h>
#include <skein/base/relocator.h>

namespace skein::json {

class NameIndex {
 public:
  explicit NameIndex(std::uint64_t seed) : seed_(seed) {}

  // Calls `is_match` with each position that may have the name, until it returns true.
  template <typename IsMatch>
  bool find(std::string_view name, IsMatch&& is_match) const {
    if (size_ == 0) return false;
    const std::uint32_t hash = hash_of(name);
    for (std::size_t i = wrap(hash); cells_[i].position != kFree; i = wrap(i + 1)) {
      if (cells_[i].hash == hash && is_match(cells_[i].position)) return true;
    }
    return false;
  }
  void insert(std::string_view name, std::size_t position);
  // The name must have been inserted with this position.
  void erase(std::string_view name, std::size_t position);

  [[nodiscard]] std::size_t memory() const { return cells_.capacity() * sizeof(Cell); }
  // Returns the size of the table that this many more names would need, or 0 if they fit.
  [[nodiscard]] std::size_t memory_to_add(std::size_t names) const;
  void defragment(Relocator& relocator) { relocator.relocate(cells_); }

 private:
  static constexpr std::uint32_t kFree = UINT32_MAX;
  static constexpr std::size_t kMinCells = 8;
  struct Cell {
    std::uint32_t hash = 0;
    std::uint32_t position = kFree;
  };

  [[nodiscard]] std::uint32_t hash_of(std::string_view name) const {
    return static_cast<std::uint32_t>(hash_key(name, seed_));
  }
  [[nodiscard]] std::size_t wrap(std::size_t i) const { return i & (cells_.size() - 1); }
  void store(Cell cell);
  void resize(std::size_t cells);

  std::vector<Cell> cells_;
  std::size_t size_ = 0;
  std::uint64_t seed_;
};

}  // namespace skein::json
