// Things in the order in which they expire: the fields of a large hash, or the hashes of a database.
//
// An item is found again by its time and address, so the thing itself keeps no place, and is never looked at
// here: it may be gone already when its item is erased.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include <skein/base/time.h>

namespace skein {

class ExpiryQueue {
 public:
  struct Item {
    UnixMillis time;
    const void* thing = nullptr;
  };

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }
  // Of a queue that is not empty.
  [[nodiscard]] const Item& front() const { return runs_.begin()->second.front(); }
  [[nodiscard]] const Item& back() const { return runs_.rbegin()->second.back(); }

  // An item that is not there yet.
  void insert(Item item);
  // An item that is there.
  void erase(Item item);

  [[nodiscard]] std::size_t count_before(UnixMillis time) const;
  // Hands out the items before `time`, the earliest first, as long as `take` says true.
  template <typename Take>
  void walk_before(UnixMillis time, Take&& take) const {
    for (const auto& run : runs_) {
      for (const Item& item : run.second) {
        if (item.time >= time || !take(item)) return;
      }
    }
  }
  // Visits the items that are not before `time`.
  template <typename Visit>
  void walk_from(UnixMillis time, Visit&& visit) const {
    for (auto run = runs_.lower_bound({time, nullptr}); run != runs_.end(); ++run) {
      for (const Item& item : run->second) {
        if (item.time >= time) visit(item);
      }
    }
  }

  // About what it has allocated.
  [[nodiscard]] std::size_t memory() const;

 private:
  struct Earlier {
    bool operator()(const Item& a, const Item& b) const {
      if (a.time != b.time) return a.time < b.time;
      return reinterpret_cast<std::uintptr_t>(a.thing) < reinterpret_cast<std::uintptr_t>(b.thing);
    }
  };
  // Sorted runs, none empty, each under the latest item that it may take: a tree of single items would take
  // four times their size.
  std::map<Item, std::vector<Item>, Earlier> runs_;
  std::size_t size_ = 0;
};

}  // namespace skein
