#include <skein/cluster/node/rules/dataset_rank.h>

#include <gtest/gtest.h>

#include <skein/base/random.h>
#include <skein/cluster/node/rules/election.h>

namespace skein {
namespace {

DatasetReport report_in_epoch(std::uint32_t epoch, std::int64_t offset) {
  Random random(epoch);
  return {.stamp = {VersionedId{1, {.epoch = epoch}}.encode(random), {offset}, {offset}}};
}

DatasetRank rank_by_report(const DatasetReport& report) {
  return DatasetRank::of(report.stamp.offset, report);
}

TEST(DatasetRank, OffsetsDecideOnlyAgainstAPeerWithoutAReport) {
  const DatasetRank abandoned = rank_by_report(report_in_epoch(1, 900));
  EXPECT_TRUE(has_newer_data(rank_by_report(report_in_epoch(2, 50)), abandoned));
  EXPECT_TRUE(has_newer_data(abandoned, DatasetRank::of({50})));
  EXPECT_TRUE(has_newer_data(abandoned, DatasetRank::of({0}, report_in_epoch(2, 50))));
}

TEST(DatasetRank, TheHistoryOfTheFailedPrimaryBeatsAnOverruledPromotion) {
  DatasetReport synced = report_in_epoch(1, 50);
  synced.is_from_primary = true;
  EXPECT_TRUE(has_newer_data(rank_by_report(synced), rank_by_report(report_in_epoch(2, 900))));
  EXPECT_TRUE(has_newer_data(rank_by_report(report_in_epoch(1, 51)), rank_by_report(synced)));
}

TEST(DatasetRank, TheFormerIdOrdersTheHistoryOfARedisPrimary) {
  Random random(1);
  const DatasetReport abandoned = report_in_epoch(1, 900);
  const DatasetReport continued{{make_unversioned_id(random), {50}, {50}}, abandoned.stamp.id};
  EXPECT_TRUE(has_newer_data(rank_by_report(continued), rank_by_report(abandoned)));
}

TEST(DatasetRank, PingsOnlyBreakATie) {
  const DatasetReport plain = report_in_epoch(1, 50);
  DatasetReport pinged = plain;
  pinged.stamp.offset = {64};
  EXPECT_FALSE(has_newer_data(rank_by_report(pinged), rank_by_report(plain)));
  EXPECT_TRUE(std::is_gt(compare_candidates(rank_by_report(pinged), rank_by_report(plain))));
}

TEST(DatasetRank, TheWaitForABetterCandidateEndsAfterOneRoundWithAMajority) {
  Election election;
  Random random(1);
  Election::Situation situation{.node_timeout = seconds{5},
                                .rank = 1,
                                .has_newer_candidate = true,
                                .has_majority = false};
  const auto step_at = [&](int second) {
    return election.step(situation, MonoTime{seconds{second}}, random);
  };
  EXPECT_EQ(step_at(1), Election::Step::kWaitForNewerData);
  EXPECT_EQ(step_at(100), Election::Step::kWaitForNewerData);
  situation.has_majority = true;
  EXPECT_EQ(step_at(110), Election::Step::kWaitForNewerData);
  EXPECT_EQ(step_at(111), Election::Step::kAsk);
}

}  // namespace
}  // namespace skein
