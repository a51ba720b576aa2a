// A double-ended queue stored as a growable ring buffer in a single allocation.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <memory>
#include <ranges>
#include <utility>

#include <skein/base/memory.h>
#include <skein/base/relocator.h>

namespace skein {

template <typename T>
class Ring {
 public:
  Ring() = default;
  Ring(Ring&& other) noexcept
      : items_(other.items_),
        capacity_(std::exchange(other.capacity_, 0)),
        first_(other.first_),
        size_(std::exchange(other.size_, 0)) {}
  Ring& operator=(Ring&&) = delete;
  ~Ring() { erase(0, size_); }

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }
  [[nodiscard]] std::size_t memory() const {
    return capacity_ > 0 ? allocation_size(capacity_ * sizeof(T)) : 0;
  }
  void defragment(Relocator& relocator) {
    if (capacity_ > 0) relocator.relocate_with(items_, capacity_ * sizeof(T), [this] { move_to(capacity_); });
  }

  // References are valid until the next insertion or erasure.
  [[nodiscard]] T& operator[](std::size_t i) { return items_[(first_ + i) & (capacity_ - 1)]; }
  [[nodiscard]] const T& operator[](std::size_t i) const { return items_[(first_ + i) & (capacity_ - 1)]; }
  [[nodiscard]] T& front() { return (*this)[0]; }
  [[nodiscard]] const T& front() const { return (*this)[0]; }
  [[nodiscard]] T& back() { return (*this)[size_ - 1]; }
  [[nodiscard]] const T& back() const { return (*this)[size_ - 1]; }

  // Returns a random-access range of the items.
  [[nodiscard]] auto items() const {
    return std::views::iota(std::ptrdiff_t{0}, static_cast<std::ptrdiff_t>(size_)) |
           std::views::transform(
               [this](std::ptrdiff_t i) -> const T& { return (*this)[static_cast<std::size_t>(i)]; });
  }

  void push_front(T item) { insert(0, std::move(item)); }
  void push_back(T item) { insert(size_, std::move(item)); }
  // Inserts `item` at index `at`. Shifts the items before or after that index, whichever are fewer.
  void insert(std::size_t at, T item) {
    if (size_ == capacity_) move_to(std::max<std::size_t>(2 * capacity_, 1));
    ++size_;
    if (at < size_ / 2) {
      first_ = (first_ - 1) & (capacity_ - 1);
      for (std::size_t i = 0; i < at; ++i) move_item(i + 1, &(*this)[i]);
    } else {
      for (std::size_t i = size_ - 1; i > at; --i) move_item(i - 1, &(*this)[i]);
    }
    std::construct_at(&(*this)[at], std::move(item));
  }
  void erase(std::size_t at, std::size_t count) {
    if (count == 0) return;
    for (std::size_t i = at; i < at + count; ++i) std::destroy_at(&(*this)[i]);
    size_ -= count;
    if (at <= size_ / 2) {
      for (std::size_t i = at; i-- > 0;) move_item(i, &(*this)[i + count]);
      first_ = (first_ + count) & (capacity_ - 1);
    } else {
      for (std::size_t i = at; i < size_; ++i) move_item(i + count, &(*this)[i]);
    }
    if (size_ <= capacity_ / 4) move_to(size_ > 0 ? std::bit_ceil(2 * size_) : 0);
  }

 private:
  // Moves an item to an unused slot, and leaves its own slot unused.
  void move_item(std::size_t from, T* to) {
    std::construct_at(to, std::move((*this)[from]));
    std::destroy_at(&(*this)[from]);
  }
  void move_to(std::size_t capacity) {
    T* const items = capacity > 0 ? std::allocator<T>().allocate(capacity) : nullptr;
    for (std::size_t i = 0; i < size_; ++i) move_item(i, items + i);
    if (capacity_ > 0) std::allocator<T>().deallocate(items_, capacity_);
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
