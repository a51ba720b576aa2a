// An array that grows and shrinks one page at a time, so that a push never copies the whole array. Only the
// first page, which starts small, is reallocated as it grows.
#pragma once

#include <cstddef>
#include <cstring>
#include <vector>

#include <skein/base/memory.h>
#include <skein/base/relocator.h>

namespace skein {

// `T` must not need a constructor, and a page's size must be a multiple of the cache line size.
template <typename T, std::size_t kPage>
class PagedArray {
 public:
  PagedArray() = default;
  PagedArray(const PagedArray&) = delete;
  PagedArray& operator=(const PagedArray&) = delete;
  ~PagedArray() {
    while (pages_ > 0) drop_page();
  }

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] T& operator[](std::size_t i) const { return page(i / kPage)[i % kPage]; }

  // Appends an uninitialized element and returns it.
  T& push() {
    if (pages_ == 1 && first_capacity_ < kPage) {
      if (size_ == first_capacity_) enlarge_first();
    } else if (size_ == pages_ * kPage) {
      add_page();
    }
    return (*this)[size_++];
  }
  // Keeps one spare page, so that alternating push() and pop() at a page boundary does not allocate each
  // time.
  void pop() {
    --size_;
    if (size_ + 2 * kPage <= pages_ * kPage || size_ == 0) drop_page();
  }

  [[nodiscard]] std::size_t memory() const {
    std::size_t bytes = pages_ * kPageBytes - (pages_ > 0 ? (kPage - first_capacity_) * sizeof(T) : 0) +
                        groups_.capacity() * sizeof(PageGroup);
    for (const PageGroup& group : groups_) bytes += group.capacity() * sizeof(T*);
    return bytes;
  }
  [[nodiscard]] std::size_t pages() const { return pages_; }
  // Defragments the page that starts at element `i`, if there is one.
  void defragment_at(std::size_t i, Relocator& relocator) {
    if (i % kPage != 0 || i >= size_) return;
    const std::size_t number = i / kPage;
    if (number == 0) relocator.relocate(groups_);
    if (number % kPagesPerGroup == 0) relocator.relocate(groups_[number / kPagesPerGroup]);
    relocator.relocate(groups_[number / kPagesPerGroup][number % kPagesPerGroup],
                       i == 0 ? first_capacity_ * sizeof(T) : kPageBytes);
  }

 private:
  // Page pointers are stored in groups of limited size, so that adding a page never copies a long vector.
  using PageGroup = std::vector<T*>;
  static constexpr std::size_t kPagesPerGroup = 512;
  static constexpr std::size_t kPageBytes = kPage * sizeof(T);
  static constexpr std::size_t kMinCapacity = sizeof(T) < kCacheLine ? kCacheLine / sizeof(T) : 1;
  static_assert(kPage % kMinCapacity == 0 && (kPage & (kPage - 1)) == 0);

  [[nodiscard]] T* page(std::size_t i) const { return groups_[i / kPagesPerGroup][i % kPagesPerGroup]; }
  void add_page() {
    if (pages_ % kPagesPerGroup == 0) groups_.emplace_back();
    if (pages_ == 0) first_capacity_ = kMinCapacity;
    groups_.back().push_back(
        static_cast<T*>(allocate_lines(pages_ == 0 ? kMinCapacity * sizeof(T) : kPageBytes)));
    ++pages_;
  }
  void enlarge_first() {
    T*& first = groups_[0][0];
    auto* larger = static_cast<T*>(allocate_lines(2 * first_capacity_ * sizeof(T)));
    std::memcpy(static_cast<void*>(larger), first, first_capacity_ * sizeof(T));
    release_lines(first, first_capacity_ * sizeof(T));
    first = larger;
    first_capacity_ *= 2;
  }
  void drop_page() {
    --pages_;
    release_lines(groups_.back().back(), pages_ == 0 ? first_capacity_ * sizeof(T) : kPageBytes);
    groups_.back().pop_back();
    if (groups_.back().empty()) groups_.pop_back();
  }

  std::vector<PageGroup> groups_;
  std::size_t pages_ = 0;
  std::size_t first_capacity_ = 0;  // The capacity of the first page, in elements.
  std::size_t size_ = 0;
};

}  // namespace skein
