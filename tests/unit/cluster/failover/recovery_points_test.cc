#include <skein/cluster/node/rules/recovery_points.h>

#include <gtest/gtest.h>

#include <skein/base/random.h>

namespace skein {

namespace {

class RecoveredFrom : public testing::Test {
 protected:
  ReplicationId id_in_epoch(std::uint32_t epoch) { return VersionedId{7, {epoch}}.encode(random_); }

  Random random_{1};
  RecoveryPoints points_;
};

TEST_F(RecoveredFrom, OpenRecoveriesRankAsTheLoadedDataUntilAClientWrites) {
  const DataStamp loaded{id_in_epoch(2), {100}, {100}};
  points_.add({loaded.id, {100}, {3}, ReplOffset{128}});
  points_.add({id_in_epoch(3), {114}, {4}, ReplOffset{142}});
  points_ = RecoveryPoints::parse(points_.text());
  const DataStamp idle{id_in_epoch(4), {156}, {142}};
  const DataStamp written{idle.id, {156}, {143}};
  EXPECT_EQ(points_.ranked(idle), loaded);
  EXPECT_EQ(points_.ranked(written), written);
  EXPECT_TRUE(points_.set_idle_until({4}, std::nullopt));
  EXPECT_EQ(points_.ranked(idle), idle);
}

TEST_F(RecoveredFrom, ParsingKeepsTheNewestValidPoints) {
  for (std::uint32_t i = 0; i < RecoveryPoints::kMaxPoints; ++i)
    points_.add({id_in_epoch(i), {100}, {i + 1}});
  EXPECT_EQ(RecoveryPoints::parse(points_.text() + points_.text() + "x,,y,z"), points_);
}

}  // namespace

}  // namespace skein
