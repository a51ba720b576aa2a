// A container ordered by stream ID, stored as sorted vectors (runs) of up to 64 items.
//
// It has little memory overhead, and is optimized for appending at the end and erasing at the front. An edit
// elsewhere shifts part of one run.
#pragma once

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <span>
#include <utility>
#include <vector>

#include <skein/base/memory.h>
#include <skein/base/relocator.h>
#include <skein/keyspace/values/stream_id.h>

namespace skein {

// Item must have an `id` member and be trivially copyable.
template <typename Item>
class SortedRuns {
 public:
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }
  // The container must not be empty.
  [[nodiscard]] const Item& front() const { return runs_.front().front(); }
  [[nodiscard]] const Item& back() const { return runs_.back().back(); }

  // Returns the first item whose ID is at least `id`, or null. The pointer is valid until the next insertion
  // or erasure.
  [[nodiscard]] const Item* at_or_after(StreamId id) const {
    const auto run = run_of(id);
    return run == runs_.end() ? nullptr : &*lower_bound_in(*run, id);
  }
  [[nodiscard]] const Item* find(StreamId id) const {
    const Item* item = at_or_after(id);
    return item != nullptr && item->id == id ? item : nullptr;
  }
  [[nodiscard]] Item* find(StreamId id) { return const_cast<Item*>(std::as_const(*this).find(id)); }

  // The item's ID must not be present yet.
  void insert(const Item& item) {
    ++size_;
    if (runs_.empty() || runs_.back().back().id < item.id) {
      if (runs_.empty() || runs_.back().size() >= kRun) runs_.emplace_back();
      runs_.back().push_back(item);
      return;
    }
    auto run = runs_.begin() + (run_of(item.id) - runs_.cbegin());
    if (run->size() >= kRun) {
      const auto middle = run->begin() + kRun / 2;
      Run upper(middle, run->end());
      run->erase(middle, run->end());
      run = runs_.insert(run + 1, std::move(upper));
      if (item.id < run->front().id) --run;
    }
    run->insert(std::upper_bound(run->begin(), run->end(), item.id,
                                 [](StreamId id, const Item& other) { return id < other.id; }),
                item);
  }

  // Returns false if no item has this ID.
  bool erase(StreamId id) {
    const auto found = run_of(id);
    if (found == runs_.end()) return false;
    const auto run = runs_.begin() + (found - runs_.cbegin());
    const auto at = lower_bound_in(*run, id);
    if (at->id != id) return false;
    run->erase(at);
    if (run->empty()) runs_.erase(run);
    --size_;
    return true;
  }

  // Erases the matching items in one pass.
  template <typename Matches>
  void erase_if(const Matches& matches) {
    for (Run& run : runs_) size_ -= std::erase_if(run, matches);
    std::erase_if(runs_, [](const Run& run) { return run.empty(); });
  }

  // Calls `take` in order for the items whose ID is at least `from`, until it returns false.
  template <typename Take>
  void walk(StreamId from, Take&& take) const {
    auto run = run_of(from);
    if (run == runs_.end()) return;
    for (auto item = lower_bound_in(*run, from);;) {
      if (!take(*item)) return;
      if (++item != run->end()) continue;
      if (++run == runs_.end()) return;
      item = run->begin();
    }
  }
  template <typename Change>
  void each(Change&& change) {
    for (Run& run : runs_) {
      for (Item& item : run) change(item);
    }
  }

  [[nodiscard]] std::size_t memory() const {
    std::size_t bytes = allocation_size(runs_.capacity() * sizeof(Run));
    for (const Run& run : runs_) bytes += allocation_size(run.capacity() * sizeof(Item));
    return bytes;
  }
  [[nodiscard]] std::size_t allocations() const { return runs_.size(); }
  // Defragments run number `run` and returns its items, or nothing if there is no such run.
  std::span<const Item> defragment(std::size_t run, Relocator& relocator) {
    if (run == 0) relocator.relocate(runs_);
    if (run >= runs_.size()) return {};
    relocator.relocate(runs_[run]);
    return runs_[run];
  }

 private:
  static constexpr std::ptrdiff_t kRun = 64;
  using Run = std::vector<Item>;

  // Returns the only run that can contain `id`: the first whose last ID is at least `id`.
  [[nodiscard]] auto run_of(StreamId id) const {
    if (runs_.empty() || back().id < id) return runs_.end();
    return std::partition_point(runs_.begin(), runs_.end(),
                                [&](const Run& run) { return run.back().id < id; });
  }
  template <typename SomeRun>
  [[nodiscard]] static auto lower_bound_in(SomeRun& run, StreamId id) {
    return std::partition_point(run.begin(), run.end(), [&](const Item& item) { return item.id < id; });
  }

  std::vector<Run> runs_;  // No run is empty.
  std::size_t size_ = 0;
};

}  // namespace skein
