#include "world.h"

#include <algorithm>

#include <fmt/format.h>

namespace skein::rewrite_sim {

void World::pass(std::string_view what) {
  check();
  const bool is_chosen = points.size() == fault.point;
  points.push_back(what);
  const bool by_chance = fault.kind == Fault::Kind::kByChance;
  if ((is_chosen && fault.kind == Fault::Kind::kFullDisk) || (by_chance && random.one_in(40)))
    disk.is_full = true;
  if ((is_chosen && fault.kind == Fault::Kind::kKill) || (by_chance && random.one_in(150))) throw Killed{};
}

void World::check() const {
  const Result<Writes> found = disk.load();
  if (!found) throw Broken{found.error().message()};
  const bool is_replaced = disk.is_replaced();
  const std::size_t held = is_replaced || files_are_stale ? 0 : found->size();
  if (held > data.size() ||
      !std::equal(data.begin(), data.begin() + static_cast<std::ptrdiff_t>(held), found->begin()))
    throw Broken{"the files hold other writes than the node, or in another order"};
  if (held < acknowledged)
    throw Broken{fmt::format("the files hold {} of {} acknowledged writes", held, acknowledged)};
}

void World::replace_data(std::size_t writes) {
  data.clear();
  while (data.size() < writes) data.push_back(++last_write);
  acknowledged = 0;
}

}  // namespace skein::rewrite_sim
