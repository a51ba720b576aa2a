// Tests for holding replies until an offset is committed.
#include <skein/replication/commit/held_replies.h>

#include <string>

#include <gtest/gtest.h>

namespace skein {
namespace {

class HeldRepliesTest : public testing::Test {
 protected:
  struct Writer {
    char name = 0;
    HoldState holds;
  };
  static MonoTime at(int second) { return MonoTime{} + seconds{second}; }
  static std::string names(const HeldReplies<Writer*>::Holds& holds) {
    std::string text;
    for (const auto& hold : holds) text += hold.client->name;
    return text;
  }
  bool may_send(Writer& writer, bool has_lease) {
    held_.check_lease(&writer, [&] { return has_lease; });
    return !writer.holds.is_held();
  }

  HeldReplies<Writer*> held_;
  Writer a_{'a', {}};
  Writer b_{'b', {}};
};

TEST_F(HeldRepliesTest, AWriteIsHeldUntilTheLeaseIsChecked) {
  a_.holds.require_lease();
  EXPECT_TRUE(a_.holds.is_held());
  EXPECT_FALSE(a_.holds.is_unconfirmed() || a_.holds.is_waiting());
  EXPECT_TRUE(may_send(a_, true));
}

TEST_F(HeldRepliesTest, AnExpiredLeaseBlocksOnlyWriters) {
  a_.holds.require_lease();
  EXPECT_FALSE(may_send(a_, false));
  EXPECT_TRUE(a_.holds.is_unconfirmed());
  EXPECT_TRUE(may_send(b_, false));
  EXPECT_EQ(names(held_.release(Commit::kLease, kAllOffsets)), "a");
  EXPECT_TRUE(may_send(a_, true));
}

TEST_F(HeldRepliesTest, ACommitReleasesTheHoldsUpToItsOffset) {
  held_.hold(Commit::kDurable, &a_, {10}, at(1));
  held_.hold(Commit::kDurable, &b_, {20}, at(1));
  EXPECT_EQ(names(held_.release(Commit::kDurable, {9})), "");
  EXPECT_EQ(names(held_.release(Commit::kDurable, {10})), "a");
  EXPECT_TRUE(may_send(a_, true));
  EXPECT_FALSE(may_send(b_, true));
}

TEST_F(HeldRepliesTest, OnlyTheCommittedPartsOfAnOutputCanBeSent) {
  for (const int part : {1, 2, 3}) {
    held_.hold_part(Commit::kInSyncSet, &a_, {10L * part}, at(part));
    a_.holds.on_checked(100UL * static_cast<unsigned>(part));
  }
  EXPECT_FALSE(a_.holds.stops_commands());
  EXPECT_EQ(a_.holds.sendable(), 0U);
  EXPECT_EQ(names(held_.release(Commit::kInSyncSet, {19})), "a");
  EXPECT_EQ(a_.holds.sendable(), 0U) << "the lease is not checked yet";
  EXPECT_FALSE(may_send(a_, true));
  EXPECT_EQ(a_.holds.sendable(), 100U);
  EXPECT_EQ(held_.oldest(Commit::kInSyncSet, at(9)), at(2));
  a_.holds.on_sent(70);
  EXPECT_EQ(names(held_.release(Commit::kInSyncSet, {20})), "a");
  EXPECT_FALSE(may_send(a_, false));
  EXPECT_EQ(a_.holds.sendable(), 0U) << "the lease has expired";
  EXPECT_EQ(names(held_.release(Commit::kLease, kAllOffsets)), "a");
  EXPECT_FALSE(may_send(a_, true));
  EXPECT_EQ(a_.holds.sendable(), 130U);
  EXPECT_EQ(names(held_.release(Commit::kInSyncSet, {30})), "a");
  EXPECT_TRUE(may_send(a_, true));
}

TEST_F(HeldRepliesTest, APartWaitsForBothKindsOfCommit) {
  for (const int part : {1, 2}) {
    for (const Commit commit : {Commit::kDurable, Commit::kInSyncSet})
      held_.hold_part(commit, &a_, {10L * part}, at(part));
    a_.holds.on_checked(100UL * static_cast<unsigned>(part));
  }
  EXPECT_EQ(names(held_.release(Commit::kInSyncSet, {20})), "a");
  EXPECT_FALSE(may_send(a_, true));
  EXPECT_EQ(a_.holds.sendable(), 0U);
  EXPECT_EQ(names(held_.release(Commit::kDurable, {10})), "a");
  EXPECT_FALSE(may_send(a_, true));
  EXPECT_EQ(a_.holds.sendable(), 100U);
}

TEST_F(HeldRepliesTest, TooManyPartsStopAClientUntilOneIsCommitted) {
  for (std::int64_t offset = 1; offset <= std::int64_t{HeldParts::kMaxParts}; ++offset) {
    ASSERT_FALSE(a_.holds.stops_commands());
    held_.hold_part(Commit::kDurable, &a_, {offset}, at(1));
  }
  EXPECT_TRUE(a_.holds.stops_commands());
  EXPECT_EQ(names(held_.release(Commit::kDurable, {1})), "a");
  EXPECT_FALSE(a_.holds.stops_commands());
}

TEST_F(HeldRepliesTest, AReleasedReplyNeedsTheLeaseAgain) {
  held_.hold(Commit::kDurable, &a_, {10}, at(1));
  EXPECT_EQ(names(held_.release(Commit::kDurable, {10})), "a");
  EXPECT_FALSE(may_send(a_, false));
  EXPECT_FALSE(held_.empty(Commit::kLease));
}

TEST_F(HeldRepliesTest, AReplyWaitsForAllOfItsHolds) {
  held_.hold(Commit::kAnyReplica, &a_, {10}, at(1));
  EXPECT_TRUE(a_.holds.is_waiting());
  EXPECT_FALSE(a_.holds.is_unconfirmed());
  held_.hold(Commit::kDurable, &a_, {10}, at(1));
  EXPECT_TRUE(a_.holds.is_unconfirmed());
  EXPECT_EQ(names(held_.release(Commit::kDurable, {10})), "a");
  EXPECT_FALSE(may_send(a_, true));
  EXPECT_EQ(names(held_.release(Commit::kAnyReplica, {10})), "a");
  EXPECT_TRUE(may_send(a_, true));
}

TEST_F(HeldRepliesTest, AnotherWriteExtendsTheOffsetButNotTheTimeout) {
  constexpr Commit kCommit = Commit::kAnyReplica;
  held_.hold_pending(kCommit, &a_);
  held_.hold_pending(kCommit, &b_);
  held_.assign_offset(kCommit, {10}, at(1));
  held_.hold_pending(kCommit, &a_);
  EXPECT_EQ(names(held_.release(kCommit, {1000})), "b");
  EXPECT_EQ(names(held_.expire(kCommit, at(9))), "");
  EXPECT_EQ(held_.oldest(kCommit, at(9)), at(9));
  held_.assign_offset(kCommit, {30}, at(9));
  EXPECT_EQ(held_.oldest(kCommit, at(9)), at(1));
  EXPECT_EQ(names(held_.release(kCommit, {29})), "");
  EXPECT_EQ(names(held_.release(kCommit, {30})), "a");
}

TEST_F(HeldRepliesTest, ReleasingAllOffsetsIncludesPendingHolds) {
  held_.hold_pending(Commit::kAnyReplica, &a_);
  EXPECT_EQ(names(held_.release(Commit::kAnyReplica, kAllOffsets)), "a");
}

TEST_F(HeldRepliesTest, AHoldExpiresByItsFirstStartTime) {
  held_.hold(Commit::kDurable, &a_, {10}, at(1));
  held_.hold(Commit::kDurable, &b_, {20}, at(4));
  held_.hold(Commit::kDurable, &a_, {30}, at(4));
  EXPECT_EQ(names(held_.expire(Commit::kDurable, at(0))), "");
  EXPECT_EQ(names(held_.expire(Commit::kDurable, at(1))), "a");
  EXPECT_EQ(names(held_.release(Commit::kDurable, {30})), "b");
}

TEST_F(HeldRepliesTest, AForgottenClientIsInNoQueue) {
  const auto all = {Commit::kLease, Commit::kAnyReplica, Commit::kDurable};
  for (const Commit commit : all) held_.hold(commit, &a_, {10}, at(1));
  held_.forget(&a_);
  EXPECT_FALSE(a_.holds.is_held());
  for (const Commit commit : all) EXPECT_TRUE(held_.empty(commit));
}

}  // namespace
}  // namespace skein
