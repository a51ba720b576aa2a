// GeoSearchOptions: the area and options of a search for places, read from the arguments of its call.
#pragma once

#include <cstdint>
#include <optional>

#include <skein/command/call.h>
#include <skein/command/handling/odd_numbers.h>
#include <skein/keyspace/values/geohash.h>

namespace skein {

// The part of a search that the command's name fixes; the rest is said by options.
struct SearchKind {
  enum class From : std::uint8_t { kOptions, kPoint, kMember };
  From from = From::kOptions;
  bool stores = false;     // GEOSEARCHSTORE
  bool may_store = false;  // with the options STORE and STOREDIST
};

struct GeoSearchOptions {
  geo::Area area;
  double unit = 1;  // in metres
  bool has_centre = false;
  bool has_shape = false;
  bool with_distance = false;
  bool with_code = false;
  bool with_point = false;
  enum class Order : std::uint8_t { kNone, kNearest, kFarthest };
  Order order = Order::kNone;
  std::size_t count = 0;  // 0: all
  bool takes_any = false;
  std::size_t target_at = 0;  // position of the key to store at; 0: they are returned
  bool stores_distance = false;
  OddNumbers odd;
};

// `places` is null where there are none. Nothing once the call was refused.
[[nodiscard]] std::optional<GeoSearchOptions> read_search(Call& call, const SearchKind& kind,
                                                          const Entry* places);

}  // namespace skein
