// A double-ended queue stored as a growable ring buffer in a single allocation.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstring>
#include <type_traits>

#include <skein/base/memory.h>
#include <skein/base/relocator.h>

namespace skein {

template <typename T>
class Ring {
  static_assert(std::is_trivially_copyable_v<T>);

 public:
  Ring() = default;
  Ring(const Ring&) = delete;
  Ring& operator=(const Ring&) = delete;
  ~Ring() {
    if (capacity_ > 0) release(items_, capacity_ * sizeof(T));
  }

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }
  [[nodiscard]] std::size_t memory() const {
    return capacity_ > 0 ? allocation_size(capacity_ * sizeof(T)) : 0;
  }
  void defragment(Relocator& relocator) {
    if (capacity_ > 0) relocator.relocate(items_, capacity_ * sizeof(T));
  }

  // References are valid until the next insertion or erasure.
  [[nodiscard]] T& operator[](std::size_t i) { return items_[(first_ + i) & (capacity_ - 1)]; }
  [[nodiscard]] const T& operator[](std::size_t i) const { return items_[(first_ + i) & (capacity_ - 1)]; }
  [[nodiscard]] T& front() { return (*this)[0]; }
  [[nodiscard]] const T& front() const { return (*this)[0]; }
  [[nodiscard]] T& back() { return (*this)[size_ - 1]; }
  [[nodiscard]] const T& back() const { return (*this)[size_ - 1]; }

  void push_front(const T& item) { insert(0, item); }
  void push_back(const T& item) { insert(size_, item); }
  // Inserts `item` at index `at`. Shifts the items before or after that index, whichever are fewer.
  void insert(std::size_t at, T item) {
    if (size_ == capacity_) move_to(std::max<std::size_t>(2 * capacity_, 1));
    ++size_;
    if (at < size_ / 2) {
      first_ = (first_ - 1) & (capacity_ - 1);
      for (std::size_t i = 0; i < at; ++i) (*this)[i] = (*this)[i + 1];
    } else {
      for (std::size_t i = size_ - 1; i > at; --i) (*this)[i] = (*this)[i - 1];
    }
    (*this)[at] = item;
  }
  void erase(std::size_t at, std::size_t count) {
    if (count == 0) return;
    size_ -= count;
    if (at <= size_ / 2) {
      for (std::size_t i = at; i-- > 0;) (*this)[i + count] = (*this)[i];
      first_ = (first_ + count) & (capacity_ - 1);
    } else {
      for (std::size_t i = at; i < size_; ++i) (*this)[i] = (*this)[i + count];
    }
    if (size_ <= capacity_ / 4) move_to(size_ > 0 ? std::bit_ceil(2 * size_) : 0);
  }

 private:
  void move_to(std::size_t capacity) {
    auto* items = capacity > 0 ? static_cast<T*>(allocate(capacity * sizeof(T))) : nullptr;
    for (std::size_t i = 0; i < size_; ++i) std::memcpy(items + i, &(*this)[i], sizeof(T));
    if (capacity_ > 0) release(items_, capacity_ * sizeof(T));
    items_ = items;
    capacity_ = capacity;
    first_ = 0;
  }

  T* items_ = nullptr;
  std::size_t capacity_ = 0;  // Zero or a power of two.
  std::size_t first_ = 0;
  std::size_t size_ = 0;
};

}  // namespace skein
