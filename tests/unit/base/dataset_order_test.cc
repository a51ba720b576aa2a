#include <skein/base/dataset_order.h>

#include <gtest/gtest.h>

#include <skein/base/random.h>

namespace skein {
namespace {

class DatasetOrderTest : public testing::Test {
 protected:
  ReplicationId plain_id() { return make_unversioned_id(random_); }
  ReplicationId versioned_id(std::uint32_t epoch, std::uint32_t shard = 1) {
    return VersionedId{shard, {.epoch = epoch}}.encode(random_);
  }
  static DatasetPosition at(const ReplicationId& id, std::int64_t offset,
                            std::vector<DatasetPosition::Ancestor> ancestors = {}) {
    return DatasetPosition::of({id, ReplOffset{offset}, ReplOffset{offset}}, std::move(ancestors));
  }

 private:
  Random random_{1};
};

TEST_F(DatasetOrderTest, OffsetsDecideWithinOneStream) {
  const ReplicationId id = plain_id();
  EXPECT_EQ(compare_datasets(at(id, 5), at(id, 5)), DatasetOrder::kSame);
  EXPECT_EQ(compare_datasets(at(id, 5), at(id, 6)), DatasetOrder::kBehind);
  EXPECT_EQ(compare_datasets(at(versioned_id(3), 6), at(versioned_id(3), 5)), DatasetOrder::kAhead);
}

TEST_F(DatasetOrderTest, PingsMakeNoDifference) {
  const ReplicationId id = plain_id();
  const auto with_pings = DatasetPosition::of({id, ReplOffset{90}, ReplOffset{5}});
  EXPECT_EQ(compare_datasets(with_pings, at(id, 5)), DatasetOrder::kSame);
  EXPECT_EQ(compare_datasets(with_pings, at(id, 4)), DatasetOrder::kAhead);
}

TEST_F(DatasetOrderTest, AHigherGenerationBeatsAHigherOffset) {
  EXPECT_EQ(compare_datasets(at(versioned_id(2), 5), at(versioned_id(1), 900)), DatasetOrder::kDivergedNewer);
  EXPECT_EQ(compare_datasets(at(versioned_id(1), 900), at(versioned_id(2), 5)), DatasetOrder::kDivergedOlder);
}

TEST_F(DatasetOrderTest, ASuccessorHasItsAncestorOnlyUpToThePromotion) {
  const ReplicationId old_id = plain_id();
  const auto successor = at(plain_id(), 20, {{old_id, ReplOffset{10}}});
  EXPECT_EQ(compare_datasets(at(old_id, 10), successor), DatasetOrder::kBehind);
  EXPECT_EQ(compare_datasets(at(old_id, 11), successor), DatasetOrder::kDivergedOlder);
  EXPECT_EQ(compare_datasets(successor, at(old_id, 900)), DatasetOrder::kDivergedNewer);
}

TEST_F(DatasetOrderTest, ASuccessorWithoutWritesIsAPrefixOfItsAncestor) {
  const ReplicationId old_id = plain_id();
  EXPECT_EQ(compare_datasets(at(plain_id(), 10, {{old_id, ReplOffset{10}}}), at(old_id, 11)),
            DatasetOrder::kBehind);
}

TEST_F(DatasetOrderTest, OtherShardsAndUnknownStreamsAreUnrelated) {
  EXPECT_EQ(compare_datasets(at(versioned_id(9, 2), 900), at(versioned_id(1), 5)), DatasetOrder::kUnrelated);
  EXPECT_EQ(compare_datasets(at(plain_id(), 900), at(plain_id(), 5)), DatasetOrder::kUnrelated);
  EXPECT_EQ(compare_datasets(at({}, 5), at({}, 5)), DatasetOrder::kUnrelated);
}

}  // namespace
}  // namespace skein
