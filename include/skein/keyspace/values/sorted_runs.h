// Items in the order of their stream ids, side by side in runs of some dozens.
//
// Takes little more than the items themselves. Most come at the end and go at the front, which is where it is
// fast; anywhere else a part of one run moves.
#pragma once

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>
#include <vector>

#include <skein/base/memory.h>
#include <skein/keyspace/values/stream_id.h>

namespace skein {

// An Item has an `id`, and is copied bytewise.
template <typename Item>
class SortedRuns {
 public:
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }
  // Of what is not empty.
  [[nodiscard]] const Item& front() const { return runs_.front().front(); }
  [[nodiscard]] const Item& back() const { return runs_.back().back(); }

  // The first at this id or behind it, or null. Good until an item comes or goes.
  [[nodiscard]] const Item* at_or_after(StreamId id) const {
    const auto run = run_of(id);
    return run == runs_.end() ? nullptr : &*place_in(*run, id);
  }
  [[nodiscard]] const Item* find(StreamId id) const {
    const Item* item = at_or_after(id);
    return item != nullptr && item->id == id ? item : nullptr;
  }
  [[nodiscard]] Item* find(StreamId id) { return const_cast<Item*>(std::as_const(*this).find(id)); }

  // One that is not there yet.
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

  // False when it was not there.
  bool erase(StreamId id) {
    const auto found = run_of(id);
    if (found == runs_.end()) return false;
    const auto run = runs_.begin() + (found - runs_.cbegin());
    const auto at = place_in(*run, id);
    if (at->id != id) return false;
    run->erase(at);
    if (run->empty()) runs_.erase(run);
    --size_;
    return true;
  }

  // Hands out those from `from` on, as long as `take` says true.
  template <typename Take>
  void walk(StreamId from, Take&& take) const {
    auto run = run_of(from);
    if (run == runs_.end()) return;
    for (auto item = place_in(*run, from);;) {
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

  // What it has allocated.
  [[nodiscard]] std::size_t memory() const {
    std::size_t bytes = allocation_size(runs_.capacity() * sizeof(Run));
    for (const Run& run : runs_) bytes += allocation_size(run.capacity() * sizeof(Item));
    return bytes;
  }
  [[nodiscard]] std::size_t allocations() const { return runs_.size(); }

 private:
  static constexpr std::ptrdiff_t kRun = 64;
  using Run = std::vector<Item>;

  // The one that may have this id: the first that ends at it or behind it.
  [[nodiscard]] auto run_of(StreamId id) const {
    return std::partition_point(runs_.begin(), runs_.end(),
                                [&](const Run& run) { return run.back().id < id; });
  }
  template <typename SomeRun>
  [[nodiscard]] static auto place_in(SomeRun& run, StreamId id) {
    return std::partition_point(run.begin(), run.end(), [&](const Item& item) { return item.id < id; });
  }

  std::vector<Run> runs_;  // none is empty
  std::size_t size_ = 0;
};

}  // namespace skein
