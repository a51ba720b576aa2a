#include <skein/net/bus_refusals.h>

#include <gtest/gtest.h>

namespace skein::refusals_test {
namespace {

constexpr MonoTime kNow{};
constexpr MonoTime kLater = kNow + BusRefusals::kRetention + seconds{1};

TEST(BusRefusals, ARepeatedOneStandsUntilAnAnswerOrForAMinute) {
  BusRefusals refusals;
  refusals.on_refused("a:1", "first", kNow);
  EXPECT_TRUE(refusals.repeated(kNow).empty());
  refusals.on_refused("a:1", "second", kNow);
  EXPECT_EQ(refusals.repeated(kNow).at(0).why, "second");
  EXPECT_TRUE(refusals.repeated(kLater).empty());
  refusals.on_answered("a:1");
  EXPECT_TRUE(refusals.repeated(kNow).empty());
}

TEST(BusRefusals, PlacesAreBoundedAndOldOnesMakeRoom) {
  BusRefusals refusals;
  for (std::size_t i = 0; i < 4 * BusRefusals::kMaxAddresses; ++i)
    refusals.on_refused(std::to_string(i / 2), "", kNow);
  EXPECT_EQ(refusals.repeated(kNow).size(), BusRefusals::kMaxAddresses);
  refusals.on_refused("a:1", "", kLater);
  refusals.on_refused("a:1", "", kLater);
  EXPECT_EQ(refusals.repeated(kLater).size(), 1U);
}

}  // namespace
}  // namespace skein::refusals_test
