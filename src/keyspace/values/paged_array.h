// An array that grows and shrinks at its end, a page at a time, and never moves what is in it but for the
// first page, which begins small: no call pays for the size it has reached.
#pragma once

#include <cstddef>
#include <cstring>
#include <vector>

#include <skein/base/memory.h>
#include <skein/base/relocator.h>

namespace skein {

// `T` needs no construction. A page is a multiple of a cache line.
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

  // As it was left there, or not initialized.
  T& push() {
    if (pages_ == 1 && first_room_ < kPage) {
      if (size_ == first_room_) enlarge_first();
    } else if (size_ == pages_ * kPage) {
      add_page();
    }
    return (*this)[size_++];
  }
  // A page to spare is kept, so that a size that swings around an edge does not allocate each time.
  void pop() {
    --size_;
    if (size_ + 2 * kPage <= pages_ * kPage || size_ == 0) drop_page();
  }

  [[nodiscard]] std::size_t memory() const {
    std::size_t bytes = pages_ * kPageBytes - (pages_ > 0 ? (kPage - first_room_) * sizeof(T) : 0) +
                        books_.capacity() * sizeof(Book);
    for (const Book& book : books_) bytes += book.capacity() * sizeof(T*);
    return bytes;
  }
  [[nodiscard]] std::size_t pages() const { return pages_; }
  // Defragments the page that starts at element `i`, if there is one.
  void defragment_at(std::size_t i, Relocator& relocator) {
    if (i % kPage != 0 || i >= size_) return;
    const std::size_t number = i / kPage;
    relocator.relocate(books_[number / kBook][number % kBook], i == 0 ? first_room_ * sizeof(T) : kPageBytes);
  }

 private:
  // Pages are listed in books, so that not even their list is ever long to copy.
  using Book = std::vector<T*>;
  static constexpr std::size_t kBook = 512;
  static constexpr std::size_t kPageBytes = kPage * sizeof(T);
  static constexpr std::size_t kLeast = sizeof(T) < kCacheLine ? kCacheLine / sizeof(T) : 1;
  static_assert(kPage % kLeast == 0 && (kPage & (kPage - 1)) == 0);

  [[nodiscard]] T* page(std::size_t i) const { return books_[i / kBook][i % kBook]; }
  void add_page() {
    if (pages_ % kBook == 0) books_.emplace_back();
    if (pages_ == 0) first_room_ = kLeast;
    books_.back().push_back(static_cast<T*>(allocate_lines(pages_ == 0 ? kLeast * sizeof(T) : kPageBytes)));
    ++pages_;
  }
  void enlarge_first() {
    T*& first = books_[0][0];
    auto* larger = static_cast<T*>(allocate_lines(2 * first_room_ * sizeof(T)));
    std::memcpy(static_cast<void*>(larger), first, first_room_ * sizeof(T));
    release_lines(first, first_room_ * sizeof(T));
    first = larger;
    first_room_ *= 2;
  }
  void drop_page() {
    --pages_;
    release_lines(books_.back().back(), pages_ == 0 ? first_room_ * sizeof(T) : kPageBytes);
    books_.back().pop_back();
    if (books_.back().empty()) books_.pop_back();
  }

  std::vector<Book> books_;
  std::size_t pages_ = 0;
  std::size_t first_room_ = 0;  // of the first page
  std::size_t size_ = 0;
};

}  // namespace skein
