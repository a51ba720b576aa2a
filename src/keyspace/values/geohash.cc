#include <skein/keyspace/values/geohash.h>

#include <algorithm>
#include <cmath>
#include <numbers>
#include <utility>

namespace skein::geo {

namespace {

constexpr unsigned kSteps = 26;  // The number of bits per coordinate.
constexpr double kEarthRadius = 6372797.560856;
constexpr double kHalfEquator = 20037726.37;

struct Span {
  double min;
  double max;
};
constexpr Span kLongitudes{-180, 180};
constexpr Span kLatitudes{-85.05112878, 85.05112878};

double radians(double degrees) { return degrees * (std::numbers::pi / 180); }
double degrees(double radians) { return radians / (std::numbers::pi / 180); }

// A cell in a grid that divides the map into 2^steps columns and rows.
struct Cell {
  std::uint32_t x = 0;  // x is the longitude index, and y the latitude index.
  std::uint32_t y = 0;
  unsigned steps = 0;
};

// Moves bit i to bit 2i, so that two coordinates can be interleaved.
std::uint64_t spread(std::uint64_t bits) {
  bits = (bits | bits << 16) & 0x0000FFFF0000FFFF;
  bits = (bits | bits << 8) & 0x00FF00FF00FF00FF;
  bits = (bits | bits << 4) & 0x0F0F0F0F0F0F0F0F;
  bits = (bits | bits << 2) & 0x3333333333333333;
  return (bits | bits << 1) & 0x5555555555555555;
}
std::uint32_t gather(std::uint64_t bits) {
  bits &= 0x5555555555555555;
  bits = (bits | bits >> 1) & 0x3333333333333333;
  bits = (bits | bits >> 2) & 0x0F0F0F0F0F0F0F0F;
  bits = (bits | bits >> 4) & 0x00FF00FF00FF00FF;
  bits = (bits | bits >> 8) & 0x0000FFFF0000FFFF;
  return static_cast<std::uint32_t>(bits | bits >> 16);
}
std::uint64_t bits_of(Cell cell) { return spread(cell.y) | spread(cell.x) << 1; }

std::uint32_t cell_index(double value, Span span, unsigned steps) {
  const double part = (value - span.min) / (span.max - span.min);
  return static_cast<std::uint32_t>(part * static_cast<double>(std::uint64_t{1} << steps));
}
Cell cell_at(Point point, unsigned steps, Span latitudes = kLatitudes) {
  return {cell_index(point.longitude, kLongitudes, steps), cell_index(point.latitude, latitudes, steps),
          steps};
}

Span span_of(std::uint32_t index, Span all, unsigned steps) {
  const double scale = all.max - all.min;
  const auto cells = static_cast<double>(std::uint64_t{1} << steps);
  return {all.min + index / cells * scale, all.min + (index + 1.0) / cells * scale};
}
Span longitudes_of(Cell cell) { return span_of(cell.x, kLongitudes, cell.steps); }
Span latitudes_of(Cell cell) { return span_of(cell.y, kLatitudes, cell.steps); }

// Returns the cell at offset (x, y), wrapping around the map. A coordinate with offset 0 is not wrapped,
// because a point exactly on the map's upper edge has an index one past the last cell.
Cell moved(Cell cell, int x, int y) {
  const std::uint32_t mask = (std::uint32_t{1} << cell.steps) - 1;
  if (x != 0) cell.x = (cell.x + static_cast<std::uint32_t>(x)) & mask;
  if (y != 0) cell.y = (cell.y + static_cast<std::uint32_t>(y)) & mask;
  return cell;
}

// Estimates the finest precision at which a 3x3 block of cells covers the given radius.
unsigned steps_for(double metres, double latitude) {
  if (metres == 0) return kSteps;
  int steps = 1;
  while (metres < kHalfEquator) {
    metres *= 2;
    ++steps;
  }
  steps -= 2;
  // Cells are narrower towards the poles, so use a coarser grid there.
  if (std::abs(latitude) > 66) --steps;
  if (std::abs(latitude) > 80) --steps;
  return static_cast<unsigned>(std::clamp(steps, 1, static_cast<int>(kSteps)));
}

// The bounding box of a search area, in degrees.
struct Bounds {
  Span longitudes;
  Span latitudes;
};
Bounds bounds_of_corners(const std::vector<Point>& corners) {
  const auto [west, east] = std::ranges::minmax(corners, {}, &Point::longitude);
  const auto [south, north] = std::ranges::minmax(corners, {}, &Point::latitude);
  return {{west.longitude, east.longitude}, {south.latitude, north.latitude}};
}
Bounds bounds_of(const Area& area) {
  if (!area.corners.empty()) return bounds_of_corners(area.corners);
  const double up = degrees((area.is_box ? area.height / 2 : area.radius) / kEarthRadius);
  const double side = (area.is_box ? area.width / 2 : area.radius) / kEarthRadius;
  const auto [longitude, latitude] = area.centre;
  // The side nearer to the pole spans more degrees.
  const double widest = latitude < 0 ? latitude - up : latitude + up;
  const double across = degrees(side / std::cos(radians(widest)));
  return {{longitude - across, longitude + across}, {latitude - up, latitude + up}};
}

// Returns the haversine distance. The first point's `latitude`, in radians, and its `cosine` are precomputed
// by the caller.
double distance(double longitude, double latitude, double cosine, Point to) {
  const double upper = radians(to.latitude);
  const double across = std::sin((radians(to.longitude) - radians(longitude)) / 2);
  if (across == 0) return kEarthRadius * std::abs(upper - latitude);
  const double up = std::sin((upper - latitude) / 2);
  return 2 * kEarthRadius * std::asin(std::sqrt(up * up + cosine * std::cos(upper) * across * across));
}

// Tests by ray casting: a point is inside the polygon if a ray going east from it crosses an odd number of
// edges.
bool is_within(const std::vector<Point>& corners, Point point) {
  bool is_odd = false;
  Point before = corners.back();
  for (const Point corner : corners) {
    if ((before.latitude > point.latitude) != (corner.latitude > point.latitude)) {
      const double crossing = (corner.longitude - before.longitude) * (point.latitude - before.latitude) /
                                  (corner.latitude - before.latitude) +
                              before.longitude;
      if (point.longitude < crossing) is_odd = !is_odd;
    }
    before = corner;
  }
  return is_odd;
}

// Returns bounds for the square of sin(angle / 2), from the first terms of the sine's series.
Span haversine_bounds(double angle) {
  const double square = angle * angle / 4;
  return {std::max(square - square * square * (1.0 / 3), 0.0), square};
}

}  // namespace

bool is_on_map(Point point) {
  return point.longitude >= kLongitudes.min && point.longitude <= kLongitudes.max &&
         point.latitude >= kLatitudes.min && point.latitude <= kLatitudes.max;
}

std::uint64_t encode(Point point) { return bits_of(cell_at(point, kSteps)); }

[[gnu::flatten]] Point decode(std::uint64_t code) {
  const Cell cell{gather(code >> 1), gather(code), kSteps};
  const auto middle = [](Span span, Span all) {
    return std::clamp((span.min + span.max) / 2, all.min, all.max);
  };
  return {middle(longitudes_of(cell), kLongitudes), middle(latitudes_of(cell), kLatitudes)};
}

std::string text_of(Point point) {
  constexpr char kLetters[] = "0123456789bcdefghjkmnpqrstuvwxyz";
  constexpr int kEncodedChars = 10;  // 52 bits fill only ten characters, so the eleventh is always '0'.
  const std::uint64_t bits = bits_of(cell_at(point, kSteps, {-90, 90}));
  std::string text;
  for (int i = 1; i <= kEncodedChars; ++i)
    text += kLetters[bits >> (2 * kSteps - 5 * static_cast<unsigned>(i)) & 31];
  return text + '0';
}

double distance(Point from, Point to) {
  const double lower = radians(from.latitude);
  return distance(from.longitude, lower, std::cos(lower), to);
}

Area polygon_of(std::vector<Point> corners) {
  double x = 0;
  double y = 0;
  double z = 0;
  for (const Point corner : corners) {
    x += std::cos(radians(corner.latitude)) * std::cos(radians(corner.longitude));
    y += std::cos(radians(corner.latitude)) * std::sin(radians(corner.longitude));
    z += std::sin(radians(corner.latitude));
  }
  for (double* sum : {&x, &y, &z}) *sum /= static_cast<double>(corners.size());
  Area area{.centre = {degrees(std::atan2(y, x)), degrees(std::atan2(z, std::sqrt(x * x + y * y)))}};
  const auto [across, up] = bounds_of_corners(corners);
  for (const double longitude : {across.min, across.max}) {
    for (const double latitude : {up.min, up.max})
      area.radius = std::max(area.radius, distance(area.centre, {longitude, latitude}));
  }
  // The center of a polygon around a pole can be outside the latitude range of geohashes.
  area.centre.latitude = std::clamp(area.centre.latitude, kLatitudes.min, kLatitudes.max);
  area.corners = std::move(corners);
  return area;
}

AreaTest::AreaTest(const Area& area)
    : area_(area), latitude_(radians(area.centre.latitude)), cosine_(std::cos(latitude_)) {
  constexpr double kMargin = 1e-9;
  const double angle = (area.is_box ? area.width / 2 : area.radius) / kEarthRadius;
  const double sine = std::sin(std::min(angle, std::numbers::pi) / 2);
  inside_below_ = sine * sine * (1 - kMargin);
  outside_above_ = sine * sine * (1 + kMargin);
}

// Bounds the haversine formula from both sides without trigonometry, so that only points near the area's edge
// need the exact distance. A box measures that distance at the point's own latitude.
bool AreaTest::has(Point point) const {
  if (!area_.corners.empty()) return is_within(area_.corners, point);
  const double rise = std::abs(radians(point.latitude) - latitude_);
  if (area_.is_box && kEarthRadius * rise > area_.height / 2) return false;
  // A cosine changes by no more than its angle does.
  const Span cosine{std::max(cosine_ - rise, 0.0), cosine_ + rise};
  const Span other_cosine = area_.is_box ? cosine : Span{cosine_, cosine_};
  const Span up = haversine_bounds(area_.is_box ? 0 : rise);
  const Span across = haversine_bounds(radians(point.longitude) - radians(area_.centre.longitude));
  if (up.min + cosine.min * other_cosine.min * across.min > outside_above_) return false;
  if (up.max + cosine.max * other_cosine.max * across.max < inside_below_) return true;
  if (area_.is_box) return distance(point, {area_.centre.longitude, point.latitude}) <= area_.width / 2;
  return distance_to(point) <= area_.radius;
}

double AreaTest::distance_to(Point point) const {
  return distance(area_.centre.longitude, latitude_, cosine_, point);
}

Cover cover(const Area& area) {
  const double reach =
      area.is_box ? std::sqrt(area.width / 2 * (area.width / 2) + area.height / 2 * (area.height / 2))
                  : area.radius;
  const Bounds bounds = bounds_of(area);
  unsigned steps = steps_for(reach, area.centre.latitude);
  Cell centre = cell_at(area.centre, steps);
  // If the center is near the edge of its cell, the neighboring cells may not cover the area. Use larger
  // cells in that case.
  const bool is_short = latitudes_of(moved(centre, 0, 1)).max < bounds.latitudes.max ||
                        latitudes_of(moved(centre, 0, -1)).min > bounds.latitudes.min ||
                        longitudes_of(moved(centre, 1, 0)).max < bounds.longitudes.max ||
                        longitudes_of(moved(centre, -1, 0)).min > bounds.longitudes.min;
  if (steps > 1 && is_short) centre = cell_at(area.centre, --steps);

  constexpr std::pair<int, int> kOrder[] = {{0, 0}, {0, 1},  {0, -1}, {1, 0},  {-1, 0},
                                            {1, 1}, {-1, 1}, {1, -1}, {-1, -1}};
  const Span across = longitudes_of(centre);
  const Span up = latitudes_of(centre);
  const auto is_needed = [&](int x, int y) {
    if (steps < 2) return true;
    return !(y < 0 && up.min < bounds.latitudes.min) && !(y > 0 && up.max > bounds.latitudes.max) &&
           !(x < 0 && across.min < bounds.longitudes.min) && !(x > 0 && across.max > bounds.longitudes.max);
  };
  Cover cover;
  const unsigned shift = 2 * (kSteps - steps);
  for (const auto& [x, y] : kOrder) {
    if (!is_needed(x, y)) continue;
    const std::uint64_t bits = bits_of(moved(centre, x, y));
    const CodeRange range{bits << shift, (bits + 1) << shift};
    // In a very coarse grid, two neighbors can wrap around to the same cell.
    if (cover.count > 0 && cover.ranges[cover.count - 1].first == range.first) continue;
    cover.ranges[cover.count++] = range;
  }
  return cover;
}

}  // namespace skein::geo
