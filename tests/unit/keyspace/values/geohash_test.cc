// That the cells are redis's is compared with it (tests/integration/differential.py).
#include <skein/keyspace/values/geohash.h>

#include <algorithm>
#include <cmath>

#include <gtest/gtest.h>

#include <skein/base/random.h>

namespace skein {
namespace geohash_test {

geo::Point somewhere(Random& random) {
  const auto part = [&] { return static_cast<double>(random.below(1'000'001)) / 1e6; };
  return {part() * 360 - 180, part() * 170 - 85};
}

TEST(Geohash, APlaceIsFoundWhereItWasPut) {
  Random random{1};
  for (int i = 0; i < 10'000; ++i) {
    const geo::Point point = somewhere(random);
    EXPECT_LT(geo::distance(point, geo::decode(geo::encode(point))), 1.0);
  }
  EXPECT_EQ(geo::text_of({13.361389, 38.115556}), "sqc8b49rny0");
  EXPECT_NEAR(geo::distance({13.361389, 38.115556}, {15.087269, 37.502669}), 166274.15, 0.5);
}

// Up to where circles of this size are still much smaller than the earth.
TEST(Geohash, CellsCoverTheArea) {
  Random random{2};
  for (int i = 0; i < 20'000; ++i) {
    geo::Area area{.centre = somewhere(random)};
    if (std::abs(area.centre.latitude) > 75 || std::abs(area.centre.longitude) > 170) continue;
    area.radius = std::pow(10, 1 + static_cast<double>(random.below(450)) / 100);
    const double angle = static_cast<double>(random.below(628)) / 100;
    const double reach = area.radius * 0.99 / 111'320;
    const geo::Point point{area.centre.longitude +
                               reach * std::cos(angle) / std::cos(area.centre.latitude * 0.01745329),
                           area.centre.latitude + reach * std::sin(angle)};
    if (!geo::is_on_map(point) || !geo::AreaTest(area).has(point)) continue;
    const geo::Cover cover = geo::cover(area);
    const std::uint64_t code = geo::encode(point);
    EXPECT_TRUE(
        std::any_of(cover.ranges.begin(), cover.ranges.begin() + cover.count,
                    [&](const geo::CodeRange& range) { return code >= range.first && code < range.end; }))
        << area.radius << " around " << area.centre.longitude << "," << area.centre.latitude;
  }
}

TEST(Geohash, AnAreaEndsAtTheExactDistance) {
  Random random{3};
  for (int i = 0; i < 20'000; ++i) {
    const geo::Point centre = somewhere(random);
    const geo::Point far = somewhere(random);
    const double part = std::ldexp(1, -(i % 30));
    const geo::Point point{std::lerp(centre.longitude, far.longitude, part),
                           std::lerp(centre.latitude, far.latitude, part)};
    const double radius = geo::distance(centre, point);
    const double width = 2 * geo::distance(point, {centre.longitude, point.latitude});
    for (const double factor : {0.0, 0.9, 1 - 1e-7, 1 - 1e-15, 1.0, 1 + 1e-7, 1.1, 5.0}) {
      ASSERT_EQ(geo::AreaTest({.centre = centre, .radius = radius * factor}).has(point),
                radius <= radius * factor);
      const geo::Area box{.centre = centre, .is_box = true, .width = width * factor, .height = 1e9};
      ASSERT_EQ(geo::AreaTest(box).has(point), width <= box.width);
    }
  }
}

}  // namespace geohash_test
}  // namespace skein
