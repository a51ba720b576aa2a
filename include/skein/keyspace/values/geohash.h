// Places on the earth as whole numbers of 52 bits, so that a sorted set keeps neighbours side by side.
//
// The bits of latitude and longitude take turns, the highest first; latitudes end at 85.05 degrees, where a
// square map of the world does (EPSG:3857). Numbers, distances and the order in which cells are searched are
// redis's.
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
// The middle of the cell that the number stands for.
[[nodiscard]] Point decode(std::uint64_t code);
// The number that a score is. Any score may stand in a sorted set; one that is no code is some place.
[[nodiscard]] inline std::uint64_t code_of(double score) {
  constexpr double kBeyond = 9.2e18;
  return score > -kBeyond && score < kBeyond ? static_cast<std::uint64_t>(static_cast<std::int64_t>(score))
                                             : 0;
}
// The eleven letters others know as a place's geohash.
[[nodiscard]] std::string text_of(Point point);

// In metres.
[[nodiscard]] double distance(Point from, Point to);

// A circle, a box or a polygon around a point; all in metres.
struct Area {
  Point centre;
  bool is_box = false;
  double radius = 0;
  double width = 0;
  double height = 0;
  std::vector<Point> corners{};  // of a polygon, whose sides are straight on a map of degrees
};
// Its centre is the mean of the corners on the globe, as Valkey has it. There is at least one corner.
[[nodiscard]] Area polygon_of(std::vector<Point> corners);

// Tells of many points whether they lie in one area.
class AreaTest {
 public:
  explicit AreaTest(const Area& area);
  // When it does, `from_centre` is how far it is.
  [[nodiscard]] bool has(Point point, double& from_centre) const;

 private:
  Area area_;
  double latitude_;  // of the centre, in radians
  double cosine_;    // of that
};

// Codes from `first` to below `end`.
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
