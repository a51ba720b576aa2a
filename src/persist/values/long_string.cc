#include "long_string.h"

#include <utility>

namespace skein::rdb {

std::string_view LongString::advance(std::string_view input) {
  input = input.substr(0, left_);
  left_ -= input.size();
  return input;
}

const char* LongString::decode(std::string_view encoded, const TakePiece& take) {
  for (;;) {
    const auto piece = is_compressed() ? lzf_.next(encoded) : std::exchange(encoded, {});
    if (!piece || piece->size() > size() - decoded_) return kBadCompression;
    if (piece->empty()) break;
    if (const char* problem = take(*piece)) return problem;
    decoded_ += piece->size();
  }
  return is_complete() && (decoded_ != size() || lzf_.has_unused_input()) ? kBadCompression : nullptr;
}

const char* LongString::collect(std::string_view encoded) {
  return decode(encoded, [this](std::string_view piece) {
    const std::size_t needed = decoded_ + piece.size();
    if (needed > bytes_.capacity()) bytes_.reallocate(capacity_for(needed), decoded_);
    piece.copy(bytes_.data() + decoded_, piece.size());
    return nullptr;
  });
}

// The declared size may be corrupt, so the buffer grows with the data. Its steps are fractions of that size,
// so that the last step fits exactly and copies little.
std::size_t LongString::capacity_for(std::size_t needed) const {
  constexpr std::size_t kGrowth = 8;
  std::size_t capacity = size();
  while (!is_complete() && capacity / kGrowth >= needed) capacity /= kGrowth;
  return capacity;
}

}  // namespace skein::rdb
