// Key attributes of newer servers that Skein does not support. The value is loaded without them, and the loss
// is logged.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace skein::rdb {

enum class Loss : std::uint8_t { kIdempotentIds, kKeyMetadata, kBlessing, kDistantExpiry };

// The log messages, indexed by Loss.
inline constexpr std::array<std::string_view, 4> kLossMessages{
    "the idempotent ids of a stream (XADD IDMP) are dropped",
    "key metadata from modules is dropped",
    "the protection from eviction (BLESS) is dropped",
    "expiry times of hash fields after the year 4199 are set to that year",
};

class Losses {
 public:
  void add(Loss loss) { bits_ |= bit_of(loss); }
  void add(Losses others) { bits_ |= others.bits_; }
  [[nodiscard]] bool any() const { return bits_ != 0; }
  [[nodiscard]] bool has(Loss loss) const { return (bits_ & bit_of(loss)) != 0; }

 private:
  static std::uint8_t bit_of(Loss loss) {
    return static_cast<std::uint8_t>(1U << static_cast<unsigned>(loss));
  }

  std::uint8_t bits_ = 0;
};

}  // namespace skein::rdb
