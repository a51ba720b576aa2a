// Decides whether to try compressing a value, based on how well recent values of similar size compressed.
//
// Compression takes most of a snapshot's time, and much data does not shrink: small hashes, random tokens,
// and values that the client has already compressed.
#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>

namespace skein::rdb {

class CompressionGain {
 public:
  // If values of this size have been compressing poorly, returns true for only one in eight.
  [[nodiscard]] bool is_worth_trying(std::size_t size) {
    Size& same = of(size);
    // Pick the samples pseudo-randomly. Fields and values alternate in a Redis hash, so taking exactly every
    // eighth string would sample only fields or only values.
    return same.saved >= kMinSaving || (++same.skipped * 0x9E3779B9U) >> kTriedShift == 0;
  }

  // Records that compression saved `saved` of `size` bytes. Pass 0 if the value was left uncompressed.
  void note(std::size_t size, std::size_t saved) {
    Size& same = of(size);
    const auto share = static_cast<std::uint32_t>(saved * kScale / size);
    same.saved += share / kWindow - same.saved / kWindow;
  }

 private:
  // Ratios are fixed-point numbers in which this value means 100%.
  static constexpr std::uint32_t kScale = 1U << 24;
  // If compression saves less than this fraction on average, most values are written uncompressed. The file
  // then grows by at most about the same fraction.
  static constexpr std::uint32_t kMinSaving = kScale / 64;
  static constexpr int kTriedShift = 29;  // Keeps 3 of 32 hash bits, which selects one value in eight.
  // The moving average covers about this many values.
  static constexpr std::uint32_t kWindow = 32;

  struct Size {
    std::uint32_t saved = kScale;
    std::uint32_t skipped = 0;
  };
  Size& of(std::size_t size) { return sizes_[static_cast<std::size_t>(std::bit_width(size))]; }

  // Indexed by the bit width of a value's size, which is at most 32 for a compressed value.
  std::array<Size, 33> sizes_;
};

}  // namespace skein::rdb
