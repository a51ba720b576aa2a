#include <skein/cluster/node/rules/replacement.h>

#include <gtest/gtest.h>

#include <skein/base/random.h>

namespace skein {

namespace {

class Replacing : public testing::Test {
 protected:
  using enum Replacement;

  ReplicationId epoch(std::uint32_t number, std::uint32_t shard = 7) {
    return VersionedId{shard, {number}}.encode(random_);
  }
  ReplicationId unversioned() { return make_unversioned_id(random_); }
  void receive(const ReplicationId& id, std::vector<DatasetPosition::Ancestor> ancestry = {}) {
    incoming_.position = DatasetPosition::of(DataStamp{id, {1000}, {1000}}, std::move(ancestry));
  }
  // The data has 50 bytes of pings after its last write.
  Replacement decide(const ReplicationId& id, std::int64_t last_write,
                     std::vector<DatasetPosition::Ancestor> ancestors = {}) {
    own_.position = DatasetPosition::of(DataStamp{id, {last_write + 50}, {last_write}}, std::move(ancestors));
    return decide_replacement(own_, incoming_);
  }

  Random random_{1};
  OutgoingData own_{.keys = 5};
  IncomingData incoming_{.keys = 9};
};

TEST_F(Replacing, KeyCountsDecideOnlyWithoutAHistory) {
  receive(epoch(2));
  EXPECT_EQ(decide({}, 0), kTail);
  own_.is_from_replica_start = true;
  EXPECT_EQ(decide({}, 0), kNoCopy);
  EXPECT_EQ(decide(unversioned(), 100), kLastCopy);
  incoming_.keys = 4;
  EXPECT_EQ(decide({}, 0), kLastCopy);
  EXPECT_EQ(decide(epoch(2), 100), kNoCopy);
}

TEST_F(Replacing, WritesBeyondAFailoverAreATailUnlessThePrimaryStoppedCleanly) {
  receive(epoch(4), {{epoch(1), {100}}, {epoch(3), {200}}});
  EXPECT_EQ(decide(epoch(1), 100), kNoCopy);
  EXPECT_EQ(decide(epoch(1), 101), kTail);
  own_.is_from_stopped_primary = true;
  EXPECT_EQ(decide(epoch(1), 100), kNoCopy);
  EXPECT_EQ(decide(epoch(1), 101), kLastCopy);
}

TEST_F(Replacing, TheWritesOfABypassedPrimaryAreALastCopy) {
  receive(epoch(3), {{epoch(1), {100}}});
  EXPECT_EQ(decide(epoch(2), 91, {{epoch(1), {90}}}), kLastCopy);
  EXPECT_EQ(decide(epoch(2), 90, {{epoch(1), {90}}}), kNoCopy);
  EXPECT_EQ(decide(epoch(2), 110, {{epoch(1), {110}}}), kTail);
}

TEST_F(Replacing, WritesThatARecoveryHasMissedAreALastCopy) {
  receive(epoch(5), {{epoch(1), {20}}, {epoch(2), {100}}, {epoch(4), {200}}});
  incoming_.recoveries.add({epoch(2), {100}, {4}});
  EXPECT_EQ(decide(epoch(1), 500), kTail);
  EXPECT_EQ(decide(epoch(2), 100), kNoCopy);
  EXPECT_EQ(decide(epoch(2), 101), kLastCopy);
  EXPECT_EQ(decide(epoch(3), 1), kLastCopy);
  EXPECT_EQ(decide(epoch(4), 500), kTail);
}

TEST_F(Replacing, WritesBeyondAProvenRecoveryAreATail) {
  receive(epoch(9));
  incoming_.recoveries.add({.id = epoch(2), .offset = {100}, .next = {4}, .is_proven = true});
  EXPECT_EQ(RecoveryPoints::parse(incoming_.recoveries.text()), incoming_.recoveries);
  EXPECT_EQ(decide(epoch(2), 100), kNoCopy);
  EXPECT_EQ(decide(epoch(2), 101), kTail);
  // The proof does not cover the writes of another primary.
  EXPECT_EQ(decide(epoch(1), 101), kLastCopy);
  EXPECT_EQ(decide(epoch(3), 101), kLastCopy);
}

TEST_F(Replacing, AProofDoesNotCoverWhatAnotherRecoveryHasLost) {
  receive(epoch(9));
  for (const bool is_first_proven : {false, true}) {
    incoming_.recoveries = {};
    incoming_.recoveries.add({.id = epoch(2), .offset = {100}, .next = {4}, .is_proven = is_first_proven});
    incoming_.recoveries.add({.id = epoch(2), .offset = {50}, .next = {5}, .is_proven = !is_first_proven});
    EXPECT_EQ(decide(epoch(2), 101), kLastCopy);
  }
}

TEST_F(Replacing, RecoveryPointsStandInForAMissingAncestry) {
  const ReplicationId winner = unversioned();
  receive(epoch(9));
  incoming_.recoveries.add({winner, {50}, {2}});
  incoming_.recoveries.add({epoch(2), {100}, {3}});
  EXPECT_EQ(decide(winner, 50), kNoCopy);
  EXPECT_EQ(decide(winner, 51), kLastCopy);
  EXPECT_EQ(decide(epoch(2), 100), kNoCopy);
  incoming_.recoveries.add({epoch(2), {80}, {4}});
  EXPECT_EQ(decide(epoch(2), 100), kLastCopy);
}

TEST_F(Replacing, AForkBeforeADroppedPointMayHaveBeenARecovery) {
  receive(epoch(20), {{epoch(0), {100}}});
  for (std::uint32_t i = 0; i <= RecoveryPoints::kMaxPoints; ++i)
    incoming_.recoveries.add({epoch(i), {100}, {i + 1}});
  EXPECT_EQ(decide(epoch(0), 101), kLastCopy);
}

TEST_F(Replacing, WithoutVersionsOnlyAPromotionLeavesATail) {
  const ReplicationId old = unversioned();
  receive(unversioned(), {{old, {100}, true}});
  EXPECT_EQ(decide(old, 101), kTail);
  receive(unversioned(), {{old, {100}, false}});
  EXPECT_EQ(decide(old, 101), kLastCopy);
}

TEST_F(Replacing, AnotherShardsDataNeedsNoCopyWhileThatShardHasIt) {
  receive(epoch(3));
  EXPECT_EQ(decide(epoch(2, 8), 100), kLastCopy);
  own_.is_held_elsewhere = true;
  EXPECT_EQ(decide(epoch(2, 8), 100), kNoCopy);
  EXPECT_EQ(decide(epoch(2), 100), kLastCopy);
}

TEST_F(Replacing, APlacedFileIsKeptAlthoughTheNewDataDescendsFromIt) {
  receive(epoch(2));
  own_.is_placed_file = true;
  EXPECT_EQ(decide(epoch(2), 100), kPlacedFile);
  own_.keys = 0;
  EXPECT_EQ(decide(epoch(2), 100), kNoCopy);
}

}  // namespace

}  // namespace skein
