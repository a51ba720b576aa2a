#include <gtest/gtest.h>

#include <skein/replication/sync_admission.h>

namespace skein::sync_admission_test {

using enum SyncAdmission;

NodeId node_id(char digit) { return *NodeId::parse(std::string(NodeId::kSize, digit)); }

TEST(SyncAdmission, OnlyTheWantedNodeServes) {
  const NodeId wanted = node_id('a');
  const NodeId other = node_id('b');
  EXPECT_EQ(decide_sync_admission(wanted, {.id = wanted}), kAdmit);
  EXPECT_EQ(decide_sync_admission({}, {.id = other}), kAdmit);
  EXPECT_EQ(decide_sync_admission(wanted, {}), kWrongNode);
  EXPECT_EQ(decide_sync_admission(wanted, {.id = other, .rejects_token = true}), kWrongNode);
  EXPECT_EQ(decide_sync_admission(wanted, {.id = wanted, .rejects_token = true}), kWrongToken);
}

TEST(SyncAdmission, AReplicaNeedsItsLinkUnlessItsPrimaryHasLostTheData) {
  EXPECT_EQ(decide_sync_admission({}, {.is_replica = true}), kNoPrimaryLink);
  EXPECT_EQ(decide_sync_admission({}, {.is_replica = true, .is_link_up = true}), kAdmit);
  const SyncSourceStatus giver{.is_replica = true, .restoring_primary = node_id('a')};
  EXPECT_EQ(decide_sync_admission({}, giver, node_id('a')), kAdmit);
  EXPECT_EQ(decide_sync_admission({}, giver, node_id('b')), kNoPrimaryLink);
  EXPECT_EQ(decide_sync_admission({}, giver), kAdmit) << "older releases do not name themselves";
}

TEST(SyncAdmission, IncompleteOrOutdatedDataIsNotServed) {
  EXPECT_EQ(
      decide_sync_admission({}, {.is_loading = true, .is_replica = true, .restoring_primary = node_id('a')}),
      kNotReady);
  EXPECT_EQ(decide_sync_admission({}, {.has_no_data_role = true}), kNotReady);
  EXPECT_EQ(decide_sync_admission({}, {.may_be_outdated = true}), kNotReady);
}

// After any other error, a Redis replica falls back to SYNC.
TEST(SyncAdmission, EachRefusalMakesTheReplicaRetry) {
  EXPECT_EQ(describe_sync_refusal(kAdmit, {}), "");
  for (const auto verdict : {kWrongNode, kWrongToken, kNoPrimaryLink, kNotReady}) {
    const std::string error = describe_sync_refusal(verdict, {});
    EXPECT_TRUE(error.starts_with("NOMASTERLINK ") || error.starts_with("LOADING ")) << error;
  }
}

}  // namespace skein::sync_admission_test
