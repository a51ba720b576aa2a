// The versions of other servers, as far as the data has to suit them. compat.h has the version that Skein
// reports.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace skein {

// How old another server is, as far as that decides what it can hold. The older, the greater: the oldest of
// several is their maximum.
enum class PeerAge : std::uint8_t {
  kCurrent,  // Redis from 8.0 on, Valkey from 9.0 on, Skein
  kRedis74,  // holds all that Skein does, and lacks some commands
  kRedis70,  // no expiries of hash fields: also Redis 7.2, and Valkey before 9.0
  kRedis62,  // no functions either, and RDB 9
};

// The values of `oldest-peer`, in the order of the enumerators.
inline constexpr auto kPeerAgeWords = std::to_array<std::string_view>({"none", "7.4", "7.0", "6.2"});
[[nodiscard]] constexpr std::string_view name_of(PeerAge age) {
  return kPeerAgeWords[static_cast<std::size_t>(age)];
}

[[nodiscard]] constexpr bool holds_field_expiries(PeerAge age) { return age < PeerAge::kRedis70; }
[[nodiscard]] constexpr bool holds_functions(PeerAge age) { return age < PeerAge::kRedis62; }

// Beyond RDB 11 each family has a format that the other one refuses.
enum class RdbFamily : std::uint8_t { kRedis, kValkey };

// How a server encodes three lengths in listpacks (see keyspace/packed/listpack.h). Redis 8.8 and Valkey 9.1
// changed to the minimal form, and they expect it whatever the RDB version is.
enum class BacklenForm : std::uint8_t { kPadded, kMinimal };

// The reader that a file or a payload is written for.
struct RdbAudience {
  PeerAge age = PeerAge::kCurrent;
  RdbFamily family = RdbFamily::kRedis;
  BacklenForm backlen = BacklenForm::kPadded;
  friend bool operator==(const RdbAudience&, const RdbAudience&) = default;
};

// The values of `rdb-format`.
enum class RdbFormat : std::uint8_t { kRedis, kValkey, kRedis88, kValkey91 };

[[nodiscard]] constexpr RdbAudience audience_of(RdbFormat format, PeerAge age = PeerAge::kCurrent) {
  const bool is_valkey = format == RdbFormat::kValkey || format == RdbFormat::kValkey91;
  const bool is_minimal = format == RdbFormat::kRedis88 || format == RdbFormat::kValkey91;
  return {age, is_valkey ? RdbFamily::kValkey : RdbFamily::kRedis,
          is_minimal ? BacklenForm::kMinimal : BacklenForm::kPadded};
}

}  // namespace skein
