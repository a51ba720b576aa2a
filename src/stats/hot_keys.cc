#include <skein/stats/hot_keys.h>

#include <algorithm>

namespace skein {

void TopKeys::add(std::string_view key, std::uint64_t weight) {
  key = key.substr(0, kMaxKeyBytes);
  if (const auto found = keys_.find(key); found != keys_.end()) {
    found->second.counted += weight;
    return;
  }
  if (keys_.size() >= kCapacity) drop_lighter_half();
  keys_.emplace(key, Weight{weight, heaviest_dropped_});
}

void TopKeys::drop_lighter_half() {
  const auto rank_of = [](const auto& key) { return key.second.counted + key.second.allowance; };
  std::vector<std::uint64_t> ranks(keys_.size());
  std::ranges::transform(keys_, ranks.begin(), rank_of);
  const auto middle = ranks.begin() + std::ssize(ranks) / 2;
  std::ranges::nth_element(ranks, middle);
  heaviest_dropped_ = *middle;
  std::erase_if(keys_, [&](const auto& key) { return rank_of(key) <= heaviest_dropped_; });
}

std::vector<std::pair<std::string_view, std::uint64_t>> TopKeys::heaviest(std::size_t count) const {
  std::vector<std::pair<std::string_view, std::uint64_t>> all;
  all.reserve(keys_.size());
  for (const auto& [key, weight] : keys_) all.emplace_back(key, weight.counted);
  std::ranges::sort(all, [](const auto& a, const auto& b) {
    return a.second != b.second ? a.second > b.second : a.first < b.first;
  });
  all.resize(std::min(count, all.size()));
  return all;
}

void HotKeys::record(std::span<const std::string_view> keys, Slot slot, const CallCost& cost) {
  all.add(cost);
  if (selects_slots && !options.slots[slot.value]) return;
  selected.add(cost);
  if (options.sample_ratio > 1 && !random_.one_in(options.sample_ratio)) return;
  sampled.add(cost);
  for (const std::string_view key : keys) {
    if (options.by_cpu) by_cpu.add(key, cost.ticks / keys.size());
    if (options.by_net) by_net.add(key, cost.bytes() / keys.size());
  }
}

}  // namespace skein
