#include <skein/keyspace/values/expiry_queue.h>

#include <algorithm>
#include <iterator>

#include <skein/base/assert.h>

namespace skein {

namespace {
constexpr std::ptrdiff_t kItemsInRun = 64;
}  // namespace

void ExpiryQueue::insert(Item item) {
  ++size_;
  auto run = runs_.lower_bound(item);
  if (run == runs_.end()) {
    // The last run's upper bound is a sentinel that sorts after every real item.
    const Item last{UnixMillis{INT64_MAX},
                    reinterpret_cast<const void*>(UINTPTR_MAX)};  // NOLINT(performance-no-int-to-ptr)
    run = runs_.emplace_hint(run, last, std::vector<Item>());
  }
  if (auto& full = run->second; std::ssize(full) == kItemsInRun) {
    // Split the full run. If it is the last run, put most items in the lower part. That part is unlikely to
    // grow, because new items usually expire last.
    const bool is_last = std::next(run) == runs_.end();
    const auto split = full.begin() + (is_last ? kItemsInRun * 7 / 8 : kItemsInRun / 2);
    const auto lower = runs_.emplace_hint(run, *(split - 1), std::vector<Item>(full.begin(), split));
    full.erase(full.begin(), split);
    if (!Earlier{}(lower->first, item)) run = lower;
  }
  auto& items = run->second;
  // Reserve explicitly, because the vector's doubling would exceed the maximum size of a run.
  if (items.size() == items.capacity() && std::ssize(items) > kItemsInRun / 2) items.reserve(kItemsInRun);
  items.insert(std::upper_bound(items.begin(), items.end(), item, Earlier{}), item);
}

void ExpiryQueue::erase(Item item) {
  const auto run = runs_.lower_bound(item);
  SKEIN_ASSERT(run != runs_.end());
  auto& items = run->second;
  const auto at = std::lower_bound(items.begin(), items.end(), item, Earlier{});
  SKEIN_ASSERT(at != items.end() && at->object == item.object);
  items.erase(at);
  --size_;
  if (items.empty()) {
    runs_.erase(run);
  } else if (items.size() * 4 < items.capacity()) {
    items = std::vector<Item>(items);
  }
}

void ExpiryQueue::defragment(Item item, const void* address, Relocator& relocator) {
  if (address != item.object) {
    const UncachedAllocations uncached;
    erase(item);
    insert({item.time, address});
  }
  auto run = runs_.lower_bound({item.time, address});
  if (run->second.front().object != address) return;
  relocator.relocate(run->second);
  relocator.relocate_node(runs_, run);
}

// Counts the items before and after `time` in lockstep, and stops when either count is complete. The cost
// therefore depends on the smaller group.
std::size_t ExpiryQueue::count_before(UnixMillis time) const {
  const Item boundary{time, nullptr};
  const auto middle = runs_.lower_bound(boundary);
  if (middle == runs_.end()) return size_;
  const auto& items = middle->second;
  auto before = static_cast<std::size_t>(std::lower_bound(items.begin(), items.end(), boundary, Earlier{}) -
                                         items.begin());
  std::size_t after = items.size() - before;
  for (auto early = runs_.begin(), late = std::next(middle);; ++early, ++late) {
    if (early == middle) return before;
    if (late == runs_.end()) return size_ - after;
    before += early->second.size();
    after += late->second.size();
  }
}

std::size_t ExpiryQueue::memory() const {
  constexpr std::size_t kNode = 80;  // The approximate size of a std::map node.
  return sizeof *this + runs_.size() * kNode + size_ * sizeof(Item) * 5 / 4;
}

}  // namespace skein
