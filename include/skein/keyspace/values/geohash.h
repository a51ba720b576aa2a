// Encodes coordinates as 52-bit geohashes, which the GEO commands use as sorted set scores.
//
// A geohash interleaves the bits of longitude and latitude. Latitudes are limited to 85.05 degrees, as in Web
// Mercator (EPSG:3857). Scores, distances and the order in which cells are searched match Redis.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace skein::geo {

struct Point {
  double longitude = 0;
  double latitude = 0;
};

[[nodiscard]] bool is_on_map(Point point);
[[nodiscard]] std::uint64_t encode(Point point);
// Returns the center of the geohash's cell.
[[nodiscard]] Point decode(std::uint64_t code);
// Converts a score to a geohash. ZADD can store any score, so one that is not a valid geohash maps to an
// arbitrary location.
[[nodiscard]] inline std::uint64_t code_of(double score) {
  constexpr double kBeyond = 9.2e18;
  return score > -kBeyond && score < kBeyond ? static_cast<std::uint64_t>(static_cast<std::int64_t>(score))
                                             : 0;
}
// Returns the standard 11-character geohash string, as GEOHASH does.
[[nodiscard]] std::string text_of(Point point);

// Returns the great-circle distance in meters.
[[nodiscard]] double distance(Point from, Point to);

// A search area: a circle, a box or a polygon. Lengths are in meters.
struct Area {
  Point centre;
  bool is_box = false;
  double radius = 0;
  double width = 0;
  double height = 0;
  // The vertices of a polygon. Its edges are straight lines in longitude and latitude.
  std::vector<Point> corners{};
};
// Builds a polygon area from at least one vertex. As in Valkey, its center is the spherical mean of the
// vertices.
[[nodiscard]] Area polygon_of(std::vector<Point> corners);

// Tests whether points lie in an area, caching the trigonometry of its center.
class AreaTest {
 public:
  explicit AreaTest(const Area& area);
  [[nodiscard]] bool has(Point point) const;
  [[nodiscard]] double distance_to(Point point) const;

 private:
  Area area_;
  double latitude_;  // The center's latitude in radians.
  double cosine_;    // The cosine of `latitude_`.
  // The haversine of the radius, or of half the box's width, minus and plus a margin for rounding errors.
  double inside_below_;
  double outside_above_;
};

// The half-open range of geohashes [first, end).
struct CodeRange {
  std::uint64_t first = 0;
  std::uint64_t end = 0;
};
// Up to nine cells that cover an area, in the order they are to be searched.
struct Cover {
  std::array<CodeRange, 9> ranges{};
  std::size_t count = 0;
};
[[nodiscard]] Cover cover(const Area& area);

}  // namespace skein::geo
