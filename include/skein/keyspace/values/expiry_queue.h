// A queue of pointers ordered by expiry time. A large hash uses one for its fields with a TTL, and a database
// uses one for the hashes that have such fields.
//
// An item is identified by its time and address. The pointer is never dereferenced, so the object may be
// freed before its item is erased.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include <skein/base/relocator.h>
#include <skein/base/time.h>

namespace skein {

class ExpiryQueue {
 public:
  struct Item {
    UnixMillis time;
    const void* object = nullptr;
  };

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }
  // The queue must not be empty.
  [[nodiscard]] const Item& front() const { return runs_.begin()->second.front(); }
  [[nodiscard]] const Item& back() const { return runs_.rbegin()->second.back(); }

  // The item must not be in the queue yet.
  void insert(Item item);
  // The item must be in the queue.
  void erase(Item item);
  // Records that the item's object is now at `address`, which may be unchanged. Calling this for every item
  // also defragments the queue itself.
  void defragment(Item item, const void* address, Relocator& relocator);

  [[nodiscard]] std::size_t count_before(UnixMillis time) const;
  // Calls `take` for the items that expire before `time`, earliest first, until it returns false.
  template <typename Take>
  void walk_before(UnixMillis time, Take&& take) const {
    for (const auto& run : runs_) {
      for (const Item& item : run.second) {
        if (item.time >= time || !take(item)) return;
      }
    }
  }
  // Visits the items that expire at or after `time`.
  template <typename Visit>
  void walk_from(UnixMillis time, Visit&& visit) const {
    for (auto run = runs_.lower_bound({time, nullptr}); run != runs_.end(); ++run) {
      for (const Item& item : run->second) {
        if (item.time >= time) visit(item);
      }
    }
  }

  // Returns an estimate of the allocated bytes.
  [[nodiscard]] std::size_t memory() const;

 private:
  struct Earlier {
    bool operator()(const Item& a, const Item& b) const {
      if (a.time != b.time) return a.time < b.time;
      return reinterpret_cast<std::uintptr_t>(a.object) < reinterpret_cast<std::uintptr_t>(b.object);
    }
  };
  // The items are stored in non-empty sorted vectors (runs), each keyed by its inclusive upper bound. One map
  // node per item would use four times the memory.
  std::map<Item, std::vector<Item>, Earlier> runs_;
  std::size_t size_ = 0;
};

}  // namespace skein
