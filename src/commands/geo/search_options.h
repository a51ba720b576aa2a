// Parses the search area and the options of the GEOSEARCH and GEORADIUS commands.
#pragma once

#include <cstdint>
#include <optional>

#include <skein/command/call.h>
#include <skein/keyspace/values/geohash.h>

namespace skein {

// Describes which variant of GEOSEARCH or GEORADIUS is being parsed.
struct GeoSearchKind {
  enum class From : std::uint8_t { kOptions, kPoint, kMember };
  From from = From::kOptions;
  bool stores = false;     // True for GEOSEARCHSTORE.
  bool may_store = false;  // Whether the command accepts "STORE key" and "STOREDIST key".
};

struct GeoSearchOptions {
  geo::Area area;
  double unit = 1;  // The length of the requested distance unit, in metres.
  bool has_centre = false;
  bool has_shape = false;
  bool with_distance = false;
  bool with_hash = false;
  bool with_coord = false;
  enum class Order : std::uint8_t { kNone, kNearest, kFarthest };
  Order order = Order::kNone;
  std::size_t count = 0;  // The COUNT option, or 0 for no limit.
  bool any = false;
  std::size_t target_at = 0;  // The argument index of the destination key, or 0 if there is none.
  bool stores_distance = false;
};

// Parses the command's arguments. `source` is the source sorted set, or null if the key does not exist.
// Replies with an error and returns nullopt if the arguments are invalid.
[[nodiscard]] std::optional<GeoSearchOptions> read_geo_search(Call& call, const GeoSearchKind& kind,
                                                              const Entry* source);

}  // namespace skein
