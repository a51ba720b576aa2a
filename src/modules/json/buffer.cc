#include <skein/modules/json/buffer.h>

#include <algorithm>

namespace skein::json {

void Buffer::append(std::string_view bytes) {
  copy_short(spare(bytes.size()), bytes);
  size_ += bytes.size();
}

void Buffer::set_capacity(std::size_t bytes) {
  const std::size_t capacity = allocation_size(std::max<std::size_t>(bytes, 1));
  if (capacity == capacity_) return;
  char* const data = static_cast<char*>(allocate(capacity));
  if (data_ != nullptr) {
    std::memcpy(data, data_, size_);
    release(data_, capacity_);
  }
  data_ = data;
  capacity_ = capacity;
}

void Buffer::grow(std::size_t bytes) {
  constexpr std::size_t kFirstCapacity = 512;
  set_capacity(std::max({size_ + bytes, capacity_ + capacity_ / 2, kFirstCapacity}));
}

}  // namespace skein::json
