#include <skein/cluster/node/rules/recovery.h>

#include <vector>

#include <gtest/gtest.h>

namespace skein::recovery_test {

using namespace std::chrono_literals;
using State = ShardCopy::State;

constexpr MonoTime kBegin{1h};
constexpr milliseconds kTimeout = 5s;
constexpr milliseconds kLongWait = 20s;
constexpr milliseconds kForever = 100s;

ShardCopy absent(char digit) { return {.node = *NodeId::parse(std::string(NodeId::kSize, digit))}; }

ShardCopy blank(char digit) {
  ShardCopy copy = absent(digit);
  copy.state = State::kLoaded;
  copy.has_reported = true;
  copy.is_owner = digit == 'a';
  return copy;
}

ShardCopy loaded(char digit, std::uint32_t epoch, std::int64_t offset) {
  ShardCopy copy = blank(digit);
  copy.has_data = true;
  copy.version = DataVersion{{.epoch = epoch}, ReplOffset{offset}};
  copy.last_write = copy.fallback.offset = ReplOffset{offset};
  return copy;
}

ShardCopy loading(ShardCopy copy) {
  copy.state = State::kLoading;
  copy.has_reported = copy.has_data = false;
  return copy;
}

template <typename Field, typename Value = bool>
ShardCopy with(ShardCopy copy, Field ShardCopy::* field, Value value = true) {
  copy.*field = value;
  return copy;
}

ShardCopy listed(const ShardCopy& copy) { return with(copy, &ShardCopy::is_member); }

// Node 'a' owns the slots.
struct RecoveryTest : testing::Test {
  // Returns how long a new recovery waits if the copies do not change.
  milliseconds wait_for(const std::vector<ShardCopy>& copies, std::optional<DataVersion> psync = {}) {
    recovery = Recovery(kBegin);
    milliseconds waited{0};
    for (; waited < kForever; waited += 500ms) {
      situation.now = kBegin + waited;
      if (psync) recovery.on_sync_request(*psync, situation.now);
      if (recovery.update(situation, copies).wait == RecoveryWait::kNone) break;
    }
    return waited;
  }
  char winner_of(const std::vector<ShardCopy>& copies) {
    EXPECT_EQ(wait_for(copies), 0s);
    return recovery.decision().winner.view().front();
  }

  Recovery::Situation situation{.node_timeout = kTimeout};
  Recovery recovery{kBegin};
};

TEST_F(RecoveryTest, AnEmptyNodeWaitsAgainWhenTheOnlyCopyFallsSilent) {
  situation.is_synchronous = true;
  situation.now = kBegin;
  const auto run_for = [&](milliseconds span, const ShardCopy& other) {
    for (const MonoTime end = situation.now + span; situation.now < end; situation.now += 500ms)
      recovery.update(situation, std::vector{listed(blank('a')), other});
    return recovery.decision().wait;
  };
  EXPECT_EQ(run_for(kForever, loaded('b', 1, 100)), RecoveryWait::kNone);
  situation.has_majority = false;
  EXPECT_EQ(run_for(kForever, absent('b')), RecoveryWait::kSilentNode);
  situation.has_majority = true;
  EXPECT_EQ(run_for(kLongWait - 1s, absent('b')), RecoveryWait::kSilentNode);
  EXPECT_EQ(run_for(2s, absent('b')), RecoveryWait::kNone);

  // A node that has answered without a report gets the whole wait again too, but only once.
  recovery = Recovery(situation.now);
  const ShardCopy unreported = with(absent('b'), &ShardCopy::state, State::kUnreported);
  EXPECT_EQ(run_for(kLongWait - 1s, absent('b')), RecoveryWait::kSilentNode);
  EXPECT_EQ(run_for(1s, unreported), RecoveryWait::kReport);
  EXPECT_EQ(run_for(kLongWait - 1s, absent('b')), RecoveryWait::kSilentNode);
  EXPECT_EQ(run_for(1s, unreported), RecoveryWait::kReport);
  EXPECT_EQ(run_for(1s, absent('b')), RecoveryWait::kNone);
}

TEST_F(RecoveryTest, TheHighestVersionWinsAndTheOwnerWinsTies) {
  for (const bool is_synchronous : {false, true}) {
    situation.is_synchronous = is_synchronous;
    EXPECT_EQ(winner_of({loaded('a', 1, 900), loaded('b', 2, 200), loaded('c', 2, 100)}), 'b');
    EXPECT_EQ(winner_of({loaded('a', 1, 100), loaded('b', 1, 100)}), 'a');
    EXPECT_EQ(winner_of(
                  {loaded('a', 1, 100), with(loaded('b', 1, 114), &ShardCopy::last_write, ReplOffset{100})}),
              'a');
    EXPECT_EQ(winner_of({blank('a'), with(loaded('b', 1, 200), &ShardCopy::can_be_elected, false),
                         loaded('c', 1, 100)}),
              'b');
    EXPECT_EQ(winner_of({blank('a'), blank('b')}), 'a');
  }
}

TEST_F(RecoveryTest, DataWithoutKeysWinsOnlyIfWritesEmptiedIt) {
  const ShardCopy flushed = with(loaded('b', 1, 200), &ShardCopy::has_data, false);
  EXPECT_EQ(winner_of({loaded('a', 1, 100), flushed, blank('c')}), 'b');
  EXPECT_EQ(winner_of({blank('a'), flushed}), 'a');
  EXPECT_EQ(winner_of({with(loaded('a', 2, 0), &ShardCopy::has_data, false), loaded('b', 1, 100)}), 'b');
}

TEST_F(RecoveryTest, UnversionedDataIsRankedByTheFallback) {
  const ShardCopy unversioned = with(loaded('c', 0, 150), &ShardCopy::version, std::nullopt);
  EXPECT_EQ(winner_of({loaded('a', 2, 100), unversioned}), 'c');
  EXPECT_EQ(winner_of({loaded('a', 2, 200), loaded('b', 1, 900), unversioned}), 'a');
  situation.is_synchronous = true;
  EXPECT_EQ(winner_of({loaded('a', 2, 200), loaded('b', 1, 900), unversioned}), 'b');
}

TEST_F(RecoveryTest, AReplicaThatDoesNotTakeOverYieldsToAnotherButNotToTheOwner) {
  const ShardCopy stuck = with(loaded('b', 1, 300), &ShardCopy::failed_handovers, 1);
  EXPECT_EQ(winner_of({loaded('a', 1, 100), stuck, loaded('c', 1, 200)}), 'c');
  EXPECT_EQ(winner_of({loaded('a', 1, 100), stuck, loaded('c', 1, 100)}), 'b');
}

TEST_F(RecoveryTest, WaitsForALoadOnlyIfItMayWin) {
  EXPECT_EQ(wait_for({loaded('a', 1, 100), loading(blank('b'))}), kForever);
  EXPECT_EQ(wait_for({loaded('a', 1, 100), loading(loaded('b', 1, 200))}), kForever);
  EXPECT_EQ(wait_for({loaded('a', 1, 100), loading(loaded('b', 1, 100))}), 0s);
  EXPECT_EQ(wait_for({blank('a'), loading(blank('b')), with(loaded('c', 1, 100), &ShardCopy::is_synced)}),
            0s);
}

TEST_F(RecoveryTest, OnlySilenceOrARestartEndsTheFirstLoadOfAMember) {
  situation.is_synchronous = true;
  situation.member_timeout = 10s;
  const ShardCopy member = listed(loading(loaded('b', 1, 200)));
  const auto waits_after = [&](const ShardCopy& interruption) {
    recovery = Recovery(kBegin);
    situation.now = kBegin;
    const auto step = [&](const ShardCopy& other) {
      situation.now += 500ms;
      return recovery.update(situation, std::vector{listed(loaded('a', 1, 100)), other}).wait;
    };
    step(member);
    step(interruption);
    while (situation.now < kBegin + 20s) step(member);
    return step(listed(absent('b'))) == RecoveryWait::kMember;
  };
  EXPECT_TRUE(waits_after(with(listed(absent('b')), &ShardCopy::state, State::kUnreported)));
  EXPECT_FALSE(waits_after(with(member, &ShardCopy::incarnation, 2U)));
  EXPECT_FALSE(waits_after(listed(absent('b'))));
}

TEST_F(RecoveryTest, AsynchronousWaits) {
  const ShardCopy owner = loaded('a', 1, 100);
  const ShardCopy newer = loaded('c', 1, 200);
  EXPECT_EQ(wait_for({owner, absent('b')}), 2s);
  EXPECT_EQ(recovery.decision().skipped, absent('b').node);
  EXPECT_EQ(wait_for({blank('a'), absent('b')}), kLongWait);
  EXPECT_EQ(wait_for({owner, with(absent('b'), &ShardCopy::state, State::kUnreported)}), kLongWait);
  EXPECT_EQ(wait_for({owner, with(newer, &ShardCopy::state, State::kSilent)}), kLongWait);
  EXPECT_EQ(wait_for({owner, absent('b')}, newer.version), kLongWait);
  EXPECT_EQ(wait_for({owner, absent('b')}, owner.version), 2s);
  EXPECT_EQ(wait_for({owner, absent('b'), newer}), kLongWait);
  EXPECT_EQ(wait_for({owner, with(absent('b'), &ShardCopy::is_failed), newer}), 2s);
  EXPECT_EQ(wait_for({owner, absent('b'), with(newer, &ShardCopy::is_synced)}), 2s);
  situation.has_majority = false;
  EXPECT_EQ(wait_for({blank('a'), absent('b')}), kForever);
}

TEST_F(RecoveryTest, SynchronousWaits) {
  situation.is_synchronous = true;
  const ShardCopy owner = listed(loaded('a', 1, 100));
  EXPECT_EQ(wait_for({owner, listed(absent('b'))}), kForever);
  EXPECT_EQ(wait_for({owner, absent('b')}), kTimeout);
  EXPECT_EQ(wait_for({owner, with(absent('b'), &ShardCopy::is_failed)}), 2s);
  EXPECT_EQ(wait_for({listed(blank('a')), absent('b')}), kLongWait);

  situation.member_timeout = 30s;
  EXPECT_EQ(wait_for({listed(blank('a')), listed(absent('b'))}), 30s);
  EXPECT_TRUE(recovery.decision().drops_members);
  EXPECT_EQ(wait_for({loaded('a', 1, 100), listed(absent('b'))}), kForever) << "no member has restarted";
}

TEST_F(RecoveryTest, AnAutomaticShardGivesUpASilentMemberOnlyWhereRedisWouldServe) {
  situation.is_synchronous = situation.is_automatic = true;
  const std::vector restarted_primary{listed(loaded('a', 1, 100)), listed(absent('b'))};
  EXPECT_EQ(wait_for(restarted_primary), kLongWait);
  EXPECT_TRUE(recovery.decision().drops_members);
  EXPECT_EQ(wait_for({listed(loading(loaded('a', 1, 100))), listed(absent('b'))}), kForever);

  const std::vector restarted_replica{listed(with(absent('a'), &ShardCopy::is_owner)),
                                      listed(loaded('b', 1, 100))};
  EXPECT_EQ(wait_for(restarted_replica), kForever);
  situation.allows_any_age = true;
  EXPECT_EQ(wait_for(restarted_replica), kLongWait);
  EXPECT_EQ(recovery.decision().winner.view().front(), 'b');

  situation.member_timeout = 30s;
  EXPECT_EQ(wait_for(restarted_primary), 30s) << "sync-recovery-timeout keeps its meaning";
  situation.member_timeout = 0s;
  situation.is_automatic = false;
  EXPECT_EQ(wait_for(restarted_primary), kForever);
  EXPECT_EQ(wait_for(restarted_replica), kForever);
}

TEST_F(RecoveryTest, TheAutomaticWaitStartsAgainWhenTheMajorityIsLost) {
  situation.is_synchronous = situation.is_automatic = true;
  situation.now = kBegin;
  const auto is_dropped_after = [&](milliseconds span, bool has_majority) {
    situation.has_majority = has_majority;
    for (const MonoTime end = situation.now + span; situation.now < end;) {
      situation.now += 500ms;
      recovery.update(situation, std::vector{listed(loaded('a', 1, 100)), listed(absent('b'))});
    }
    return recovery.decision().drops_members;
  };
  EXPECT_FALSE(is_dropped_after(kLongWait - 1s, true));
  EXPECT_FALSE(is_dropped_after(kForever, false));
  EXPECT_FALSE(is_dropped_after(kLongWait - 1s, true));
  EXPECT_TRUE(is_dropped_after(1s, true));
}

TEST_F(RecoveryTest, TheMemberTimeoutCountsFromWhenTheMemberWasLastPresent) {
  situation.is_synchronous = true;
  situation.member_timeout = 30s;
  const auto is_dropped_after = [&](milliseconds span, const ShardCopy& member) {
    const std::vector copies{listed(blank('a')), listed(member)};
    for (const MonoTime end = situation.now + span; situation.now < end;) {
      situation.now += 500ms;
      recovery.update(situation, copies);
    }
    return recovery.decision().drops_members;
  };
  const ShardCopy newest = loaded('b', 1, 100);
  for (const ShardCopy& present : {newest, loading(newest)}) {
    recovery = Recovery(situation.now = kBegin);
    EXPECT_FALSE(is_dropped_after(40s, present));
    EXPECT_FALSE(is_dropped_after(29s, absent('b')));
    EXPECT_TRUE(is_dropped_after(1s, absent('b')));
  }
  EXPECT_FALSE(is_dropped_after(5s, loading(newest)));
  EXPECT_TRUE(is_dropped_after(1s, absent('b'))) << "a second load does not extend the wait";
}

TEST_F(RecoveryTest, ProofNeedsAWinnerThatReachesTheSeal) {
  situation.is_synchronous = true;
  const ShardCopy complete = loaded('c', 1, 200);
  const ShardCopy owner = with(listed(loaded('a', 1, 100)), &ShardCopy::sealed, complete.version);
  EXPECT_EQ(wait_for({owner, listed(absent('b'))}), kForever);
  EXPECT_EQ(wait_for({owner, listed(absent('b')), complete}), kTimeout);
  EXPECT_FALSE(recovery.decision().drops_members);
  EXPECT_EQ(wait_for({owner, absent('b'), complete}), 2s);
  EXPECT_EQ(wait_for({owner, listed(blank('b'))}), 0s) << "all members have reported";
}

TEST_F(RecoveryTest, TheFirstReplicaToAnswerAfterAPartitionDoesNotWinAtOnce) {
  EXPECT_EQ(wait_for({blank('a'), absent('b'), absent('c')}), kLongWait);
  const std::vector copies{blank('a'), with(loaded('b', 1, 100), &ShardCopy::is_synced), absent('c')};
  EXPECT_EQ(recovery.update(situation, copies).wait, RecoveryWait::kSilentNode);
}

TEST_F(RecoveryTest, AStallDoesNotCountAsSilence) {
  situation.now = kBegin + 1h;
  EXPECT_EQ(recovery.update(situation, std::vector{blank('a'), absent('b')}).wait, RecoveryWait::kSilentNode);
}

}  // namespace skein::recovery_test
