#include <skein/modules/json/targets.h>

#include <algorithm>

namespace skein::json {

AddressId Targets::add_address(AddressId parent, const Step& step) {
  links_.reserve(4);
  links_.push_back({step.is_member() ? names_.size() : step.index, step.name.size(), parent,
                    static_cast<std::uint16_t>(link(parent).depth + 1), step.is_member()});
  names_ += step.name;
  return static_cast<AddressId>(links_.size());
}

Address Targets::address(const Target& target) {
  steps_.resize(link(target.id).depth);
  for (Link at = link(target.id); at.depth > 0; at = link(at.parent))
    steps_[at.depth - 1U] =
        at.is_member ? Step{{names_.data() + at.index, at.name_size}} : Step{.index = at.index};
  return steps_;
}

std::size_t Targets::max_depth() const {
  std::uint16_t depth = 0;
  for (const Target& target : list) depth = std::max(depth, link(target.id).depth);
  return depth;
}

void Targets::keep_outermost() {
  if (list.size() < 2) return;
  std::vector<bool> is_target(address_count());
  for (const Target& target : list) is_target[target.id] = true;
  // A parent has a lower ID than its children.
  std::vector<bool> is_covered(address_count());
  for (AddressId id = 1; id <= links_.size(); ++id)
    is_covered[id] = is_target[link(id).parent] || is_covered[link(id).parent];
  std::size_t kept = 0;
  for (const Target target : list) {
    if (!is_covered[target.id]) list[kept++] = target;
    is_covered[target.id] = true;
  }
  list.resize(kept);
}

void Targets::sort_for_editing() {
  std::sort(list.begin(), list.end(), [&](const Target& first, const Target& second) {
    const Link a = link(first.id);
    const Link b = link(second.id);
    if (a.depth != b.depth) return a.depth > b.depth;
    if (a.parent != b.parent) return a.parent < b.parent;
    return a.is_member || a.index == b.index ? first.rank < second.rank : a.index > b.index;
  });
}

}  // namespace skein::json
