#include "name_index.h"

#include <algorithm>
#include <bit>

namespace skein::json {

void NameIndex::insert(std::string_view name, std::size_t position) {
  if (++size_ * 4 > cells_.size() * 3) resize(std::max(kMinCells, cells_.size() * 2));
  store({hash_of(name), static_cast<std::uint32_t>(position)});
}

std::size_t NameIndex::memory_to_add(std::size_t names) const {
  const std::size_t cells = std::bit_ceil((size_ + names) * 4 / 3 + 1);
  return cells > cells_.size() ? cells * sizeof(Cell) : 0;
}

void NameIndex::erase(std::string_view name, std::size_t position) {
  std::size_t hole = wrap(hash_of(name));
  while (cells_[hole].position != position) hole = wrap(hole + 1);
  // A later cell moves into the hole if a search for it would otherwise stop there.
  for (std::size_t i = wrap(hole + 1); cells_[i].position != kFree; i = wrap(i + 1)) {
    if (wrap(i - cells_[i].hash) < wrap(i - hole)) continue;
    cells_[hole] = cells_[i];
    hole = i;
  }
  cells_[hole] = {};
  if (--size_ * 8 < cells_.size() && cells_.size() > kMinCells) resize(cells_.size() / 2);
}

void NameIndex::store(Cell cell) {
  std::size_t i = wrap(cell.hash);
  while (cells_[i].position != kFree) i = wrap(i + 1);
  cells_[i] = cell;
}

void NameIndex::resize(std::size_t cells) {
  for (const Cell cell : std::exchange(cells_, std::vector<Cell>(cells))) {
    if (cell.position != kFree) store(cell);
  }
}

}  // namespace skein::json
