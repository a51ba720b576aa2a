// The FrozenValue of a value that consists of byte arrays, such as a string or a Bloom filter's bitmaps. It
// saves blocks of 512 bytes before they are overwritten. The arrays must not move.
#pragma once

#include <array>
#include <cstddef>
#include <map>
#include <span>
#include <string_view>
#include <vector>

#include <skein/keyspace/values/frozen_value.h>

namespace skein {

class FrozenBytes : public FrozenValue {
 public:
  // No array may be empty.
  FrozenBytes(ValueObject* object, std::span<const std::string_view> arrays, std::size_t& total);

  [[nodiscard]] bool is_read() const override { return current_ == arrays_.size(); }
  // A part never spans two arrays.
  void read_some(std::size_t range_bytes, VisitPart visit) override;
  // Call this before overwriting bytes of the array with this index. Later arrays and bytes are ignored.
  void before_write(std::size_t index, std::size_t offset, std::size_t size);

 private:
  static constexpr std::size_t kBlock = 512;
  // Each region of an array has its own map, which keeps lookups short.
  static constexpr std::size_t kRegion = 256 * kBlock;
  using Blocks = std::map<std::size_t, std::array<char, kBlock>>;  // The key is the offset in the array.
  static constexpr std::size_t kBlockMemory = 640;                 // The size class of a map node.

  struct Array {
    std::string_view bytes;
    std::vector<Blocks> regions;  // Empty until a block is saved.
  };

  std::vector<Array> arrays_;
  // The position of the first unread byte, which starts a block.
  std::size_t current_ = 0;
  std::size_t offset_ = 0;
};

}  // namespace skein
