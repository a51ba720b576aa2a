// A growable byte buffer. Unlike std::string, it can be written past its size without zeroing, and its
// capacity is always one of the allocator's size classes.
#pragma once

#include <cstring>
#include <string_view>
#include <utility>

#include <skein/base/memory.h>
#include <skein/base/relocator.h>
#include <skein/base/short_copy.h>

namespace skein::json {

class Buffer {
 public:
  Buffer() = default;
  explicit Buffer(std::string_view bytes) {
    set_capacity(bytes.size());
    append(bytes);
  }
  Buffer(const Buffer& other) : Buffer(other.view()) {}
  Buffer(Buffer&& other) noexcept { swap(other); }
  Buffer& operator=(Buffer other) noexcept {
    swap(other);
    return *this;
  }
  ~Buffer() {
    if (data_ != nullptr) release(data_, capacity_);
  }

  [[nodiscard]] char* data() { return data_; }
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] std::size_t capacity() const { return capacity_; }
  [[nodiscard]] std::string_view view() const { return {data_, size_}; }

  [[nodiscard]] bool has_spare(std::size_t bytes) const { return capacity_ - size_ >= bytes; }
  // Returns the end of the content, after which `bytes` may be written. end_at() adds them to the content.
  char* spare(std::size_t bytes) {
    if (!has_spare(bytes)) [[unlikely]]
      grow(bytes);
    return data_ + size_;
  }
  void end_at(const char* end) { size_ = static_cast<std::size_t>(end - data_); }
  void truncate(std::size_t size) { size_ = size; }
  void append(std::string_view bytes);

  // Reallocates the buffer, unless it already has the size class of `bytes`. The content must fit.
  void set_capacity(std::size_t bytes);
  void defragment(Relocator& relocator) {
    if (data_ != nullptr) relocator.relocate(data_, capacity_);
  }

 private:
  [[gnu::noinline]] void grow(std::size_t bytes);
  void swap(Buffer& other) noexcept {
    std::swap(data_, other.data_);
    std::swap(size_, other.size_);
    std::swap(capacity_, other.capacity_);
  }

  char* data_ = nullptr;
  std::size_t size_ = 0;
  std::size_t capacity_ = 0;
};

}  // namespace skein::json
