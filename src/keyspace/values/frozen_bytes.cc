#include <skein/keyspace/values/frozen_bytes.h>

#include <algorithm>
#include <string>

namespace skein {

FrozenBytes::FrozenBytes(ValueObject* object, std::span<const std::string_view> arrays, std::size_t& total)
    : FrozenValue(object, total) {
  for (const std::string_view bytes : arrays) arrays_.push_back({bytes, {}});
}

void FrozenBytes::before_write(std::size_t index, std::size_t offset, std::size_t size) {
  if (index < current_ || index >= arrays_.size()) return;
  Array& array = arrays_[index];
  const std::size_t end = std::min(offset + size, array.bytes.size());
  if (offset >= end) return;
  for (std::size_t at = std::max(offset / kBlock * kBlock, index == current_ ? offset_ : 0); at < end;
       at += kBlock) {
    array.regions.resize(array.bytes.size() / kRegion + 1);
    const auto [block, is_new] = array.regions[at / kRegion].try_emplace(at);
    if (!is_new) continue;
    array.bytes.copy(block->second.data(), kBlock, at);
    count_kept(kBlockMemory);
  }
}

void FrozenBytes::read_some(std::size_t range_bytes, VisitPart visit) {
  Array& array = arrays_[current_];
  const std::size_t wanted = std::max(range_bytes / kBlock * kBlock, kBlock);
  std::string_view range = array.bytes.substr(offset_, std::min(wanted, kRegion - offset_ % kRegion));
  std::string original;
  if (!array.regions.empty()) {
    Blocks& saved = array.regions[offset_ / kRegion];
    for (; !saved.empty() && saved.begin()->first < offset_ + range.size(); saved.erase(saved.begin())) {
      if (original.empty()) range = original.assign(range);
      const std::size_t at = saved.begin()->first - offset_;
      std::copy_n(saved.begin()->second.data(), std::min(kBlock, range.size() - at), &original[at]);
      count_freed(kBlockMemory);
    }
  }
  offset_ += range.size();
  if (offset_ == array.bytes.size()) {
    ++current_;
    offset_ = 0;
  }
  visit({.bytes = range, .count = range.size()});
}

}  // namespace skein
