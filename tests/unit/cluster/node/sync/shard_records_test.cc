#include "state/shard_records.h"

#include <gtest/gtest.h>

#include "state/record_votes.h"

namespace skein::member {

namespace {

class ShardRecordsTest : public testing::Test, public SlotKeys {
 public:
  [[nodiscard]] std::uint64_t keys_in(Slot) const override { return 0; }
  [[nodiscard]] std::uint64_t total_keys() const override { return 0; }

  static Topology one_primary() {
    Node self;
    self.id = NodeId::parse(std::string(NodeId::kSize, 'a')).value_or(NodeId{});
    self.flags = NodeFlag::kMyself | NodeFlag::kPrimary;
    return Topology(self);
  }

  void SetUp() override {
    records.renew_incarnation();
    records.begin_series(true);
  }

  SharedState knowledge{{}, Random(1), *this, one_primary()};
  PeerReports reports{knowledge};
  DataOrigin origin{knowledge};
  ShardRecords records{knowledge, {origin, reports}};
};

TEST_F(ShardRecordsTest, RecordsOfShardsWithoutNodesAreLimited) {
  for (insync::ShardId shard = 1; shard <= 100; ++shard) records.learn({{shard, 1}, 1, true, {{}}, {{}}});
  EXPECT_EQ(records.saved().shards.size(), 17U);
  EXPECT_TRUE(records.leads());
}

TEST_F(ShardRecordsTest, ASoftResetKeepsPromisesAndAHardResetDropsThem) {
  reports.own().request = insync::Request{{5, 1}, std::nullopt, true};
  RecordVotes(knowledge, {records, reports}).vote_on_own_request();
  records.on_reset(false);
  EXPECT_FALSE(records.is_synchronous());
  ASSERT_EQ(records.saved().shards.size(), 1U);
  EXPECT_EQ(records.saved().shards.front().vote.promised.round, 5U);
  records.on_reset(true);
  EXPECT_TRUE(records.saved().shards.empty());
}

TEST(Lineage, OnlyIdsThatAFullSyncHasReplacedAreAbandoned) {
  Random random(1);
  std::vector<ReplicationId> ids(100);
  for (ReplicationId& id : ids) id = ReplicationId::parse(random.hex(ReplicationId::kSize)).value_or(id);
  insync::Lineage lineage;
  lineage.update({&ids[0], 1}, true);
  lineage.update({&ids[0], 2}, true);
  // A start without files confirms nothing.
  EXPECT_FALSE(lineage.update({&ids[9], 1}, false));
  EXPECT_FALSE(lineage.is_abandoned(ids));
  lineage.update({&ids[5], 1}, true);
  // A primary that loads an abandoned file takes a new ID.
  lineage.update({&ids[1], 2}, false);
  EXPECT_EQ(lineage.abandoned, (std::vector{ids[0], ids[1], ids[2]}));
  for (const ReplicationId& id : ids) lineage.update({&id, 1}, true);
  EXPECT_EQ(lineage.abandoned.size(), insync::Lineage::kMaxIds);
}

}  // namespace

}  // namespace skein::member
